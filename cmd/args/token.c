#include "cmd/args/token.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/typed.h"

void token_write(const uint8_t cluster[GOSSIP_KEY_SIZE], struct token_entry *entries, size_t count,
                 struct text *ret_text)
{
    char *token = token_encode(TOKEN_CURSOR, cluster, entries, count);

    if (token)
        text_add(ret_text, token);
    else
        ret_text->failed = true;
    free(token);
}

int token_of(struct gossip *gossip, const uint8_t cluster[GOSSIP_KEY_SIZE], struct text *ret_text)
{
    const struct gossip_vclock *clock = gossip_clock(gossip);
    struct token_entry *entries = calloc(clock->count + 1, sizeof(*entries));
    struct gossip_author author;
    struct gossip_event event;
    int error = entries ? GOSSIP_OK : GOSSIP_ERR_NOMEM;

    for (size_t i = 0; error == GOSSIP_OK && i < clock->count; i++) {
        entries[i].seq = clock->counters[i];
        error = gossip_author(gossip, clock->authors[i], &author);
        if (error < 0)
            break;
        memcpy(entries[i].id, author.id, TOKEN_ID_SIZE);
        error =
            gossip_event_get(gossip, (struct gossip_dot){author.number, entries[i].seq}, &event);
        if (error == GOSSIP_OK)
            memcpy(entries[i].head, event.hash, TOKEN_HEAD_SIZE);
        else if (error == GOSSIP_ERR_PRUNED || error == GOSSIP_ERR_OBSERVER)
            error = GOSSIP_OK; /* The event counts as seen, though its hash is not known. */
    }
    if (error == GOSSIP_OK)
        token_write(cluster, entries, clock->count, ret_text);
    free(entries);
    return error;
}

bool token_is(const char *text)
{
    return strchr(text, ':') == NULL;
}

static void explain_other_kind(const char *text, struct text *ret_explanation)
{
    struct typed typed;
    size_t length;

    typed_begin(&typed, text, strlen(text));
    if (!typed_next(&typed, &text, &length))
        length = 0;
    text_add(ret_explanation, "\"");
    text_add_escaped(ret_explanation, text, length < 40 ? length : 40, TEXT_ESCAPE_ASCII);
    text_print(ret_explanation, "%s\" is no token, which begins with c1", length < 40 ? "" : "...");
}

int token_read(const uint8_t cluster[GOSSIP_KEY_SIZE], const char *text, struct token *ret_token,
               struct text *ret_explanation)
{
    static const char *const reasons[] = {
        [TOKEN_NEWER] = "the token was made by a newer version, or altered",
        [TOKEN_ALTERED] = "the token is damaged: it was cut short or altered",
        [TOKEN_OTHER_CLUSTER] = "the token is of another cluster",
        [TOKEN_MALFORMED] = "the token is damaged: no node writes one like this",
    };
    enum token_fault fault;
    int error = token_decode(TOKEN_CURSOR, cluster, text, ret_token, &fault);

    if (fault == TOKEN_OTHER_KIND)
        explain_other_kind(text, ret_explanation);
    else if (fault != TOKEN_SOUND)
        text_add(ret_explanation, reasons[fault]);
    return error;
}
