#include "cmd/base/secrets.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#define HEX    "0123456789abcdefABCDEF"
#define BASE64 "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

/* Shorter text after a label is a name, or a number. */
constexpr size_t DIGITS_LEAST = 24;

static const struct {
    const char *label;
    const char *digits;
    enum secret_kind kind;
    size_t whole; /* No name has so many digits. An invitation may be wrapped at 64 columns. */
} forms[] = {
    {"gossip1_", BASE64, SECRET_INVITATION, 56},
    {"gossip2_", BASE64, SECRET_INVITATION, 56},
    {"seed ", HEX, SECRET_KEY, 64},
    {"secret ", HEX, SECRET_KEY, 64},
    {"previous ", HEX, SECRET_KEY, 64},
    {"/?secret=", HEX, SECRET_PAGE, 32},
};

struct found {
    enum secret_kind kind;
    size_t start;
    size_t size;
};

static struct found find(const char *text, bool is_whole)
{
    const char *token = getenv("GOSSIP_API_TOKEN");
    size_t token_size = token ? strlen(token) : 0;

    for (size_t at = 0; text[at] != '\0'; at++) {
        if (token_size >= SECRETS_TOKEN_LEAST && strncmp(text + at, token, token_size) == 0)
            return (struct found){SECRET_TOKEN, at, token_size};
        for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
            size_t length = text[at] == *forms[i].label ? strlen(forms[i].label) : 0;
            size_t size = length > 0 && strncmp(text + at, forms[i].label, length) == 0
                              ? strspn(text + at + length, forms[i].digits)
                              : 0;

            if (size >= (is_whole ? forms[i].whole : DIGITS_LEAST))
                return (struct found){forms[i].kind, at + length, size};
        }
    }
    return (struct found){};
}

enum secret_kind secrets_find(const char *text)
{
    enum secret_kind kind = find(text, true).kind;

    /* Without quotes, the text of a key is many words, and this is the first. */
    if (strcmp(text, "gossip-cluster-key") == 0 || strcmp(text, "gossip-node-key") == 0)
        kind = SECRET_KEY;
    return kind != SECRET_NONE && access(text, F_OK) == 0 ? SECRET_NONE : kind;
}

void secrets_hide(char *message)
{
    for (struct found found; (found = find(message, false)).kind != SECRET_NONE; message += 3) {
        message += found.start;
        memset(message, '.', 3);
        memmove(message + 3, message + found.size, strlen(message + found.size) + 1);
    }
}

bool secrets_leave_command_line(char **words)
{
    for (; *words; words++) {
        char *original = *words;
        struct found found = find(original, false);

        if (found.kind == SECRET_NONE)
            continue;
        *words = strdup(original);
        if (!*words)
            return false;
        /* An invitation may have been wrapped, so the rest of the word goes too. */
        memset(original + found.start, '.', strlen(original + found.start));
    }
    return true;
}

bool secrets_may_be_given_as(const char *path)
{
    const char *slash = strrchr(path, '/');
    char *top;
    bool is_path;

    if (strlen(path) < SECRETS_TOKEN_LEAST || access(path, F_OK) == 0 || errno == EACCES)
        return false;
    if (!slash || strlen(slash + 1) >= SECRETS_TOKEN_LEAST)
        return true;
    if (!strpbrk(path, " \n") && strpbrk(path, ".~-_"))
        return false; /* No base64 with slashes has these. */
    /* A token may have slashes, but it does not begin with a folder that exists. */
    top = strndup(path, 1 + strcspn(path + 1, "/"));
    is_path = top && access(top, F_OK) == 0;
    free(top);
    return !is_path;
}

void keep_secrets_from_dumps(void)
{
    int file = open("/proc/self/coredump_filter", O_WRONLY | O_CLOEXEC);

    if (file < 0 || write(file, "0", 1) != 1)
        (void)prctl(PR_SET_DUMPABLE, 0);
    if (file >= 0)
        close(file);
}
