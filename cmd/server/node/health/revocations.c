#include "cmd/server/node/health/revocations.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/base/args/rights.h"
#include "cmd/base/colour.h"
#include "cmd/base/json_writer.h"
#include "cmd/server/node/health/advice.h"
#include "cmd/server/node/health/members.h"
#include "gossip/format/eviction.h"
#include "gossip/format/renewal.h"
#include "gossip/library/admin/own_records.h"

constexpr int KEY_SHOWN = 8;
constexpr int ALARMS_SHOWN = 5;
constexpr int ALARMS_LISTED = 100;

static void add_key(const char *name, const uint8_t *key, struct text *text)
{
    text_print(text, "%s (", name ? name : "an unknown key");
    text_add_hex(text, key, KEY_SHOWN);
    text_add(text, ")");
}

static void add_signer(const struct subject *subject, const uint8_t *issuer, uint32_t generation,
                       struct text *text)
{
    if (issuer)
        add_key(members_name(subject, issuer), issuer, text);
    else if (generation == 0)
        text_add(text, "the cluster's first key");
    else
        text_print(text, "the cluster's key of renewal %" PRIu32, generation);
}

static void describe_eviction(const struct subject *subject, const struct eviction *eviction,
                              struct text *text)
{
    bool is_removal =
        memcmp(eviction->key, gossip_identity_cluster(subject->identity), GOSSIP_KEY_SIZE) == 0;

    add_signer(subject, eviction->has_issuer ? eviction->issuer : nullptr, eviction->generation,
               text);
    if (!is_removal) {
        text_add(text, " evicts ");
        add_key(members_name(subject, eviction->key), eviction->key, text);
    }
    for (size_t i = 0; is_removal && i < eviction->last_count; i++) {
        const uint8_t *named = eviction->last[i].hash;

        text_add(text, i > 0 ? ", " : " ");
        if (!members_name(subject, named) && host_record(subject->gossip, named).size > 0) {
            text_add(text, "dismisses an alarm");
            continue;
        }
        text_add(text, "removes ");
        add_key(members_name(subject, named), named, text);
    }
}

void revocations_describe(const struct subject *subject, const uint8_t *bytes, size_t size,
                          struct text *ret_text)
{
    const struct gossip_crypto *crypto = gossip_crypto_sodium();
    struct certificate certificate;
    struct eviction eviction;
    struct renewal renewal;

    if (eviction_read(crypto, bytes, size, &eviction)) {
        describe_eviction(subject, &eviction, ret_text);
    } else if (renewal_read(crypto, bytes, size, &renewal)) {
        add_signer(subject, nullptr, renewal.generation - 1, ret_text);
        text_add(ret_text, " renews itself to the key ");
        text_add_hex(ret_text, renewal.key, KEY_SHOWN);
    } else if (certificate_read(crypto, bytes, size, &certificate)) {
        add_signer(subject, certificate.has_issuer ? certificate.issuer : nullptr,
                   certificate.generation, ret_text);
        text_add(ret_text, " admits ");
        add_key(certificate.name, certificate.key, ret_text);
        if (!certificate.has_issuer && (certificate.rights & RIGHTS_MASK) != 0)
            text_print(ret_text, " with the rights %s", rights_text(certificate.rights));
    }
}

size_t revocations_add_lacking(const struct subject *subject, struct text *ret_text)
{
    size_t count = members_add_names(subject, members_lacks_revocation, nullptr, ret_text);

    if (count > 0)
        text_print(ret_text,
                   " %s not confirmed every eviction, removal and renewal, so a revoked key can "
                   "still read and act through %s",
                   count == 1 ? "has" : "have", count == 1 ? "it" : "them");
    return count;
}

size_t revocations_add_alarms(const struct subject *subject, size_t label_width,
                              struct text *ret_text)
{
    size_t alarms = host_alarm_count(subject->gossip);
    struct gossip_signed record;
    size_t count = 0;

    for (; count < ALARMS_SHOWN && gossip_alarm_get(subject->gossip, count, &record) == GOSSIP_OK;
         count++) {
        colour_add(ret_text, subject->colour, COLOUR_BAD, "alarm ", label_width);
        text_add(ret_text, "a revoked key has signed: ");
        revocations_describe(subject, record.bytes, record.size, ret_text);
        if (count + 1 == ALARMS_SHOWN && alarms > ALARMS_SHOWN)
            text_print(ret_text, ", and %zu more records", alarms - ALARMS_SHOWN);
        if (count + 1 == alarms || count + 1 == ALARMS_SHOWN)
            advice_add(subject, "; " ALARM_ADVICE, SIZE_MAX, ret_text);
        text_add(ret_text, "\n");
    }
    if (members_any(subject, members_has_overstepped)) {
        colour_add(ret_text, subject->colour, COLOUR_BAD, "alarm ", label_width);
        members_add_names(subject, members_has_overstepped, nullptr, ret_text);
        text_add(ret_text, " has signed a write beyond its limit, which was refused; no honest "
                           "node does that, so evict it\n");
        count++;
    }
    return count;
}

void revocations_put_alarms(const struct subject *subject, const char *key, struct text *ret_text)
{
    struct gossip_signed record;

    json_open_list(ret_text, key);
    for (size_t i = 0;
         i < ALARMS_LISTED && gossip_alarm_get(subject->gossip, i, &record) == GOSSIP_OK; i++) {
        struct text sentence = {};

        revocations_describe(subject, record.bytes, record.size, &sentence);
        json_put_text(ret_text, nullptr, &sentence);
    }
    json_close_list(ret_text);
}
