/*
 * Invitations, for libFuzzer. The first byte of the input says what the rest is: a line as it is
 * typed, the body of a line, or the content of a request or an answer. Checksums and encryption are
 * put right, because no mutation would find them.
 */
#include "cmd/server/invite/datagrams.c" /* NOLINT(bugprone-suspicious-include): for seal(). */

#include <stddef.h>

#include "gossip/base/base64.h"

enum what { TYPED, BODY, REQUEST, ANSWER, WHATS };

constexpr int BODY_MAX = 700;
constexpr int CHECK_SIZE = 4;

static void look_at_line(const char *text, size_t size)
{
    struct invite_line line;
    struct invite_line again;
    struct text written = {};

    if (invite_line_read(text, size, &line))
        return;
    invite_line_write(&line, &written);
    assert(!invite_line_read(written.data, written.size, &again));
    assert(strcmp(line.addresses, again.addresses) == 0);
    assert(memcmp(&line, &again, offsetof(struct invite_line, addresses)) == 0);
    text_clear(&written);
}

static void look_at_body(const uint8_t *data, size_t size)
{
    uint8_t bytes[BODY_MAX + GOSSIP_HASH_SIZE];
    char text[2 * BODY_MAX] = "gossip1_";

    size = size < BODY_MAX ? size : BODY_MAX;
    memcpy(bytes, data, size);
    gossip_crypto_sodium()->hash(bytes + size, &(struct gossip_piece){data, size}, 1);
    base64_write(bytes, size + CHECK_SIZE, BASE64_URL, text + strlen(text));
    look_at_line(text, strlen(text));
}

/* Both ends have one key, and the cluster's id is all zeros. */
static void look_at_datagram(enum invite_kind kind, const uint8_t *data, size_t size)
{
    const struct gossip_crypto *crypto = gossip_crypto_sodium();
    uint8_t plain[PLAIN_SIZE] = {};
    uint8_t sealed[INVITE_DATAGRAM_SIZE];
    struct gossip_identity *identity;
    struct invite_line line = {};
    struct invite_request request;
    enum invite_outcome outcome;
    struct grant grant;
    int error = identity_begin(crypto, (const uint8_t[GOSSIP_SEED_SIZE]){1}, &identity);

    assert(error == GOSSIP_OK);
    memcpy(line.inviter, identity->key, sizeof(line.inviter));
    memcpy(plain, data, size < sizeof(plain) ? size : sizeof(plain));
    error = seal(kind, line.secret, identity, identity->key, plain, sealed);
    assert(error == GOSSIP_OK);
    if (kind == INVITE_REQUEST && invite_read_request(sealed, line.secret, identity, &request))
        assert(!request.has_old_key && name_is_valid(request.name, strlen(request.name)));
    if (invite_read_answer(&(struct gossip_datagram){.data = sealed, .size = sizeof(sealed)}, &line,
                           identity, &outcome, &grant))
        assert(kind == INVITE_ANSWER &&
               (outcome != INVITE_ADMITTED || !admit_accept(crypto, &grant, identity)));
    gossip_identity_destroy(identity);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    enum what what = size > 0 ? data[0] % WHATS : WHATS;

    if (what == TYPED)
        look_at_line((const char *)data + 1, size - 1);
    else if (what == BODY)
        look_at_body(data + 1, size - 1);
    else if (what != WHATS)
        look_at_datagram(what == REQUEST ? INVITE_REQUEST : INVITE_ANSWER, data + 1, size - 1);
    return 0;
}
