#include "cmd/base/args/token.h"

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

bool token_is(const char *text)
{
    return strchr(text, ':') == nullptr;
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
    text_print(ret_explanation, "%s\" is no token, which begins with c1 or c2",
               length < 40 ? "" : "...");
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
