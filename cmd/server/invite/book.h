/*
 * The invitations that a node has given out. They stand in a file of their own and not in the
 * store, so that a restored backup does not bring used ones back.
 */
#ifndef CMD_INVITE_BOOK_H
#define CMD_INVITE_BOOK_H

#include "cmd/base/directory.h"
#include "cmd/server/invite/datagrams.h"
#include "gossip/base/explanation.h"

constexpr int INVITATIONS_MAX = 256;
constexpr int INVITE_USES_MAX = 10000;

constexpr uint64_t INVITE_FOR_MAX_MS = UINT64_C(366) * 24 * 3600 * 1000;

struct invitation {
    uint8_t secret[INVITE_SECRET_SIZE];
    uint8_t id[INVITE_ID_SIZE];
    enum invite_outcome state; /* INVITE_ADMITTED while it is open; else why it has ended. */
    uint32_t uses;
    uint32_t used;
    uint32_t rights;
    struct write_limit limit;
    uint64_t made_ms; /* By the wall clock. */
    uint64_t until_ms;
    bool has_guest;
    uint8_t guest[GOSSIP_ID_SIZE]; /* The beginning of the key that it was last used for. */
    bool has_given_key; /* It was made with a cluster's key that the node holds. Not saved. */
};

/* Ended invitations stay until their room is needed, so that a holder learns why it is refused. */
struct invite_book {
    const struct directory *directory;
    struct invitation items[INVITATIONS_MAX]; /* The oldest first. */
    size_t count;
    bool is_unsaved; /* The file still has an invitation that was taken back. */
};

/* Reads the directory's file, if there is one. directory is lent. */
int book_read(const struct directory *directory, struct invite_book *ret_book,
              struct explanation *explanation);

struct invitation *book_find(struct invite_book *book, const uint8_t id[INVITE_ID_SIZE]);

/* Each of these saves the book. If that fails they return false, see errno; an invitation then
 * admits no more nodes than before. */

/* Adds a new invitation. ENOBUFS: all INVITATIONS_MAX are open. */
bool book_add(struct invite_book *book, const struct invitation *invitation);
bool book_use(struct invite_book *book, struct invitation *invitation,
              const uint8_t key[GOSSIP_KEY_SIZE]);
bool book_revoke(struct invite_book *book, struct invitation *invitation);

/* Tries again if the book is unsaved. */
bool book_catch_up(struct invite_book *book);

/* Whether the last use was counted for this key, and its time is not over. */
bool book_is_used_for(const struct invitation *invitation, const uint8_t key[GOSSIP_KEY_SIZE],
                      uint64_t wall_ms);

/* Ends the invitations whose time is over, so that a clock that is set back cannot open them. */
bool book_expire(struct invite_book *book, uint64_t wall_ms);

/* The state of an invitation at this time. If the clock is far behind the time when it was made,
 * nobody knows how old it is: it counts as late until the clock is right. */
enum invite_outcome book_state(const struct invitation *invitation, uint64_t wall_ms);

/* When the next open invitation ends; UINT64_MAX: none is open. */
uint64_t book_next_end_ms(const struct invite_book *book);

#endif
