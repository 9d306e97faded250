/*
 * Uses an invitation: asks the inviter to admit a new key.
 */
#ifndef CMD_INVITE_GUEST_H
#define CMD_INVITE_GUEST_H

#include "cmd/base/directory.h"
#include "cmd/server/invite/datagrams.h"
#include "cmd/server/websocket/proxy.h"

constexpr int GUEST_TIMEOUT_MS = 10000;

#define GUEST_SAVE_KEY "save " DIRECTORY_KEY " again: an earlier copy opens no new backup\n"

struct guest {
    const char *verb; /* For errors. */
    warner *warn;
    struct invite_line line;
    const struct directory *directory;
    const char *name;
    const struct gossip_identity *old; /* The identity that the new one replaces; or NULL. */
    uint64_t old_signed;
    bool spares_old; /* The inviter is not told of old, so it does not evict that key. */
    bool may_rename; /* Nobody has chosen the name. If a member has it, try NAME-2, NAME-3 ... */
    char numbered[GOSSIP_NAME_MAX + 1];
    uint32_t timeout_ms;
    bool has_called_url;                  /* Is set if the invitation's URL has answered. */
    struct logins logins;                 /* They last while several names are tried. */
    char answered[INVITE_ADDRESSES_SIZE]; /* Is set to the address at which the inviter is. */
};

/* Makes a key and has it admitted. *ret_identity is the caller's. While the
 * inviter may have admitted the key, it stays in DIRECTORY_NEXT_KEY, and the next call asks for the
 * same one. Call guest_forget_key() after the identity is saved. */
int guest_ask(struct guest *guest, struct gossip_identity **ret_identity,
              struct explanation *explanation);
void guest_forget_key(const struct directory *directory, warner *warn,
                      struct explanation *explanation);

/* After guest_ask() has got through by UDP: calls the invitation's URL once, if it has one. Warns
 * if that fails, while the user can still mend it at home, so warn must be set. Takes at most three
 * seconds. */
void guest_try_url(const struct guest *guest);

/* Save the inviter's key and addresses (store/inviter_file.h); and an identity in place of the
 * node's own, after which the next key is forgotten. The explanation of the second begins with
 * what. */
[[nodiscard]] int guest_save_inviter(const struct guest *guest, struct explanation *explanation);
int guest_replace_key(const struct directory *directory, const struct gossip_identity *identity,
                      const char *what, warner *warn, struct explanation *explanation);

#endif
