/*
 * The two datagrams by which an invitation is used: a request, and the inviter's answer.
 * docs/reference/protocol.md, "Invitations".
 */
#ifndef CMD_INVITE_DATAGRAMS_H
#define CMD_INVITE_DATAGRAMS_H

#include "cmd/server/invite/line.h"
#include "gossip/library/admin/admit.h"

/* Both have this size, so nobody can use the inviter to send more bytes than they have sent. */
constexpr int INVITE_DATAGRAM_SIZE = 896;
constexpr int INVITE_ID_SIZE = 8;

enum invite_kind { INVITE_REQUEST = 5, INVITE_ANSWER = 6 };

/* The numbers are those of the protocol. */
enum invite_outcome {
    INVITE_ADMITTED,
    INVITE_USED_UP,
    INVITE_LATE,
    INVITE_REVOKED,
    INVITE_NAME_TAKEN,
    INVITE_UNABLE,        /* The inviter cannot admit now. Its log says why. */
    INVITE_MAY_NOT_EVICT, /* These two concern the old key of a node that renews it. */
    INVITE_BEHIND,
    INVITE_NAME_TOO_LONG, /* Beside the prefix of a limited member. */
    INVITE_OUTCOMES,
};

/* "used-up" ..., for logs and JSON. */
const char *invite_outcome_name(enum invite_outcome outcome);

struct invite_request {
    uint8_t key[GOSSIP_KEY_SIZE];
    char name[GOSSIP_NAME_MAX + 1];
    bool has_old_key; /* The key replaces this one, which has signed so many events and
                         certificates. */
    uint8_t old_key[GOSSIP_KEY_SIZE];
    uint64_t old_signed;
};

/* The public name of an invitation. */
void invite_id(const uint8_t secret[INVITE_SECRET_SIZE], uint8_t ret_id[INVITE_ID_SIZE]);

/* The id in a datagram of this kind, lent; NULL if it is none. */
const uint8_t *invite_datagram_id(const struct gossip_datagram *datagram, enum invite_kind kind);

/* Whether a holder of secret has made the head of a datagram. This check is cheap. */
bool invite_has_tag(const uint8_t *data, const uint8_t secret[INVITE_SECRET_SIZE]);

/* joiner has only its key pair. old is the identity that it replaces, or NULL. IO (no randomness).
 */
int invite_write_request(const struct invite_line *line, const struct gossip_identity *joiner,
                         const char *name, const struct gossip_identity *old, uint64_t old_signed,
                         uint8_t ret_data[INVITE_DATAGRAM_SIZE]);

/* Checks that the sender has its key, and the old one if it names any. */
bool invite_read_request(const uint8_t *data, const uint8_t secret[INVITE_SECRET_SIZE],
                         const struct gossip_identity *inviter, struct invite_request *ret_request);

/* grant counts only with INVITE_ADMITTED. IO (no randomness). */
int invite_write_answer(const uint8_t secret[INVITE_SECRET_SIZE],
                        const struct gossip_identity *inviter, const uint8_t key[GOSSIP_KEY_SIZE],
                        enum invite_outcome outcome, const struct grant *grant,
                        uint8_t ret_data[INVITE_DATAGRAM_SIZE]);

/* Checks that the inviter of the line has sent it. */
bool invite_read_answer(const struct gossip_datagram *datagram, const struct invite_line *line,
                        const struct gossip_identity *joiner, enum invite_outcome *ret_outcome,
                        struct grant *ret_grant);

#endif
