/* Events and clocks as they are printed, where a token can stand. */
#include "cmd/server/api/state.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/server/node/health/names.h"
#include "gossip/format/token.h"

constexpr int NAMES_MAX = 16384;

static const char separators[] = "{}, \t\r\n";

bool api_names_events(struct text *text)
{
    static const char before[] = " former authors (";
    const char *token = strstr(text->data, before);

    if (!token)
        return strpbrk(text->data, ":{") != nullptr;
    token += strlen(before);
    text->size = strcspn(token, ")");
    memmove(text->data, token, text->size);
    text->data[text->size] = '\0';
    return false;
}

static int read_clock(const struct gossip *gossip, const char *text, struct gossip_vclock *clock,
                      struct text *ret_explanation)
{
    struct text word = {};
    struct names *names = nullptr;
    int error = strlen(text) > NAMES_MAX ? GOSSIP_ERR_INVALID : names_of(gossip, &names);

    if (error == GOSSIP_ERR_INVALID)
        text_print(ret_explanation, "names of events have at most %d bytes together", NAMES_MAX);
    if (error >= 0 && strstr(text, " former author")) {
        text_add(ret_explanation, "this clock leaves former authors out; print it with --former");
        error = GOSSIP_ERR_INVALID;
    }
    for (text += strspn(text, separators); *text && error >= 0; text += strspn(text, separators)) {
        struct gossip_dot dot;

        /* A clock in JSON has quotes, and may have a blank before the number. */
        for (word.size = 0; *text && (!strchr(separators, *text) || text[-1] == ':'); text++)
            text_add_bytes(&word, text, *text != '"' && *text != ' ');
        text_add(&word, "");
        error = word.failed ? GOSSIP_ERR_NOMEM
                            : names_read_dot(names, word.data, &dot, ret_explanation);
        if (error >= 0)
            error = gossip_vclock_raise(clock, dot.author, dot.seq);
    }
    names_destroy(names);
    text_clear(&word);
    return ret_explanation->failed ? GOSSIP_ERR_NOMEM : error;
}

static int by_id(const void *a, const void *b)
{
    return memcmp(((const struct token_entry *)a)->id, ((const struct token_entry *)b)->id,
                  TOKEN_ID_SIZE);
}

int api_read_events(const struct gossip *gossip, const char *text, struct token *ret_token,
                    struct text *ret_explanation)
{
    struct gossip_vclock clock = {};
    struct gossip_author author;
    int error = read_clock(gossip, text, &clock, ret_explanation);
    struct token token = {.entries = calloc(clock.count + 1, sizeof(*token.entries))};

    if (!token.entries)
        error = GOSSIP_ERR_NOMEM;
    for (; error >= 0 && token.count < clock.count; token.count++) {
        error = gossip_author(gossip, clock.authors[token.count], &author);
        token.entries[token.count].seq = clock.counters[token.count];
        if (error >= 0)
            memcpy(token.entries[token.count].id, author.id, TOKEN_ID_SIZE);
    }
    gossip_vclock_clear(&clock);
    if (error < 0) {
        token_clear(&token);
        return error;
    }
    qsort(token.entries, token.count, sizeof(*token.entries), by_id);
    *ret_token = token;
    return GOSSIP_OK;
}
