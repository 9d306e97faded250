#include "cmd/server/node/health/members.h"

#include <string.h>

#include "cmd/server/node/health/health.h"
#include "gossip/base/hex.h"
#include "gossip/base/version.h"
#include "gossip/format/certificate.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/library/admin/membership.h"
#include "gossip/library/read.h"

constexpr int DIGITS_LEAST = 8;
/* Bytes of a key to show if several members have one name. The log shows as many. */
constexpr int SHOWN = 8;
constexpr int NAMED_MAX = 8;

struct member {
    const char *name;
    uint8_t key[GOSSIP_KEY_SIZE];
    bool is_out;
};

/* Index 0 is this node. */
static bool get_member(const struct subject *subject, size_t index, struct member *ret_member)
{
    struct gossip_peer peer = {.name = gossip_identity_name(subject->identity)};

    if (index > 0 && host_peer(subject->gossip, index - 1, &peer) < 0)
        return false;
    ret_member->name = peer.name;
    memcpy(ret_member->key, index > 0 ? peer.key : gossip_identity_key(subject->identity),
           GOSSIP_KEY_SIZE);
    ret_member->is_out = subject_is_out(subject, ret_member->key);
    return true;
}

static bool has_name(const struct member *member, const char *text)
{
    return strcmp(member->name, text) == 0;
}

/* A node that has renewed its key shares its name with the old one. */
static bool is_present_as(const struct member *member, const char *text)
{
    return !member->is_out && has_name(member, text);
}

static bool has_digits(const struct member *member, const char *text)
{
    char digits[2 * GOSSIP_KEY_SIZE + 1];

    hex_write(member->key, GOSSIP_KEY_SIZE, digits);
    return strlen(text) >= DIGITS_LEAST && strncmp(digits, text, strlen(text)) == 0;
}

static bool has_name_or_digits(const struct member *member, const char *text)
{
    return has_name(member, text) || has_digits(member, text);
}

typedef bool member_test(const struct member *member, const char *text);

static void explain_several(const struct subject *subject, const char *text, member_test *fits,
                            size_t shown, struct text *ret_explanation)
{
    const char *separator = "";
    struct member member;

    text_print(ret_explanation, "%s may be more than one member: ", text);
    for (size_t i = 0; get_member(subject, i, &member); i++) {
        if (!fits(&member, text))
            continue;
        text_add(ret_explanation, separator);
        text_add_hex(ret_explanation, member.key, shown);
        text_print(ret_explanation, " (%s)",
                   i == 0 ? "this node"
                          : state_words[member_status(subject->gossip, i - 1).state].word);
        separator = ", ";
    }
}

/* Counts the members that fit. ret_key is the key of the last one. */
static size_t count_members(const struct subject *subject, const char *text, member_test *fits,
                            uint8_t ret_key[GOSSIP_KEY_SIZE])
{
    struct member member;
    size_t count = 0;

    for (size_t i = 0; get_member(subject, i, &member); i++) {
        if (!fits(&member, text))
            continue;
        memcpy(ret_key, member.key, GOSSIP_KEY_SIZE);
        count++;
    }
    return count;
}

static int find_author(const struct subject *subject, const char *text,
                       uint8_t ret_key[GOSSIP_KEY_SIZE], struct text *ret_explanation)
{
    struct gossip_author author;
    uint32_t number;
    int error = names_find(subject->names, text, strlen(text), &number, ret_explanation);

    if (error >= 0)
        error = gossip_author(subject->gossip, number, &author);
    if (error >= 0)
        memcpy(ret_key, author.key, GOSSIP_KEY_SIZE);
    return error;
}

int members_find(const struct subject *subject, const char *text, uint8_t ret_key[GOSSIP_KEY_SIZE],
                 struct text *ret_explanation)
{
    static member_test *const tests[] = {is_present_as, has_name, has_digits};

    if (strpbrk(text, "#?"))
        return find_author(subject, text, ret_key, ret_explanation);
    /* A member can choose the digits of another as its name. No name is as long as a whole key. */
    if (count_members(subject, text, has_name, ret_key) > 0 &&
        count_members(subject, text, has_digits, ret_key) > 0 &&
        count_members(subject, text, has_name_or_digits, ret_key) > 1) {
        explain_several(subject, text, has_name_or_digits, GOSSIP_KEY_SIZE, ret_explanation);
        return GOSSIP_ERR_INVALID;
    }
    for (size_t i = 0; i < sizeof(tests) / sizeof(tests[0]); i++) {
        size_t count = count_members(subject, text, tests[i], ret_key);

        if (count == 1)
            return GOSSIP_OK;
        if (count > 1) {
            explain_several(subject, text, tests[i], SHOWN, ret_explanation);
            return GOSSIP_ERR_INVALID;
        }
    }
    text_add(ret_explanation, "no member is called ");
    text_add_escaped(ret_explanation, text, strlen(text), TEXT_ESCAPE_ASCII);
    return GOSSIP_ERR_NOT_FOUND;
}

const char *members_name(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE])
{
    return host_name_of(subject->gossip, key);
}

bool members_next_admitted(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE],
                           size_t *index, char ret_name[GOSSIP_NAME_MAX + 1])
{
    struct gossip_signed record;

    while (gossip_signed(subject->gossip, (*index)++, &record) == GOSSIP_OK) {
        struct certificate certificate;

        if (!certificate_read(gossip_crypto_sodium(), record.bytes, record.size, &certificate) ||
            !certificate.has_issuer || memcmp(certificate.issuer, key, GOSSIP_KEY_SIZE) != 0 ||
            gossip_standing(subject->gossip, certificate.key) != GOSSIP_STANDING_MEMBER)
            continue;
        memcpy(ret_name, certificate.name, sizeof(certificate.name));
        return true;
    }
    return false;
}

static bool takes_part(const struct subject *subject, size_t index,
                       struct gossip_member *ret_member)
{
    return subject_member(subject, index, ret_member) && ret_member->state == GOSSIP_MEMBER_ACTIVE;
}

bool members_is_unheard(const struct subject *subject, size_t index)
{
    struct member_status status = member_status(subject->gossip, index);

    return status.takes_part && !status.member.is_self && status.reach != REACH_ALIVE;
}

bool members_is_out_of_reach(const struct subject *subject, size_t index)
{
    return members_is_unheard(subject, index) && !gossip_peer_is_indirect(subject->gossip, index);
}

bool members_lacks_revocation(const struct subject *subject, size_t index)
{
    struct gossip_member member;

    return subject_member(subject, index, &member) && member.lacks_revocation;
}

bool members_has_overstepped(const struct subject *subject, size_t index)
{
    struct gossip_member member;

    return host_knows_limited(subject->gossip) && takes_part(subject, index, &member) &&
           member.has_overstepped;
}

bool members_is_too_old(const struct subject *subject, size_t index)
{
    struct gossip_member member;

    return takes_part(subject, index, &member) && version_is_too_old(member.version);
}

size_t members_first(const struct subject *subject, members_test *test)
{
    for (size_t i = 0; i < gossip_peer_count(subject->gossip); i++)
        if (test(subject, i))
            return i;
    return SIZE_MAX;
}

const char *members_next(const struct subject *subject, members_test *test, const uint8_t *except,
                         size_t *index)
{
    struct gossip_peer peer;

    while (host_peer(subject->gossip, (*index)++, &peer) == GOSSIP_OK) {
        if ((!except || memcmp(peer.key, except, GOSSIP_KEY_SIZE) != 0) &&
            test(subject, *index - 1))
            return peer.name;
    }
    return nullptr;
}

size_t members_add_names(const struct subject *subject, members_test *test, const uint8_t *except,
                         struct text *text)
{
    size_t count = 0;
    size_t index = 0;

    for (const char *name; (name = members_next(subject, test, except, &index)); count++) {
        if (count < NAMED_MAX)
            text_print(text, "%s%s", count > 0 ? ", " : "", name);
    }
    if (count > NAMED_MAX)
        text_print(text, " and %zu more", count - NAMED_MAX);
    return count;
}

bool members_stranger(const struct subject *subject, size_t index,
                      struct gossip_stranger *ret_stranger)
{
    ret_stranger->size = sizeof(*ret_stranger);
    return gossip_stranger_get(subject->gossip, index, ret_stranger) == GOSSIP_OK;
}

int members_find_stranger(const struct subject *subject, const char *text,
                          struct gossip_stranger *ret_stranger)
{
    struct gossip_stranger stranger;
    size_t count = 0;

    for (size_t i = 0; members_stranger(subject, i, &stranger); i++) {
        struct member member;

        memcpy(member.key, stranger.key, GOSSIP_KEY_SIZE);
        if (has_digits(&member, text) && count++ == 0)
            *ret_stranger = stranger;
    }
    if (count == 0)
        return GOSSIP_ERR_NOT_FOUND;
    return count == 1 ? GOSSIP_OK : GOSSIP_ERR_INVALID;
}
