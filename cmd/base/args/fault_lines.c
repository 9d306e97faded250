#include "cmd/base/args/fault_lines.h"

#include <stdio.h>
#include <string.h>

#include "cmd/base/units.h"
#include "gossip/base/typed.h"
#include "transport/address.h"

constexpr int LINE_MAX_SIZE = 256;
constexpr int WORD_MAX = 64;

/* The rest of a line, and the current word. */
struct words {
    const char *at;
    const char *end;
    char word[WORD_MAX + 1];
};

/* Reads the next word. Returns false at the end of the line. Cuts off a word after WORD_MAX bytes;
 * no valid word is so long. */
static bool next_word(struct words *words)
{
    size_t size = 0;

    while (words->at < words->end && strchr(" \t\r", *words->at))
        words->at++;
    for (; words->at < words->end && !strchr(" \t\r", *words->at); words->at++)
        if (size < WORD_MAX)
            words->word[size++] = *words->at;
    words->word[size] = '\0';
    return size > 0;
}

static bool read_time(const char *text, uint32_t *ret_ms)
{
    uint64_t ms = 0;
    bool fits = !units_read(text, strlen(text), MEASURE_TIME, 0, &ms) && ms <= FAULTS_TIME_MAX_MS;

    *ret_ms = (uint32_t)ms;
    return fits;
}

/* Reads a share such as 5% or 0.25%, as parts per million. */
static bool read_share(const char *text, uint32_t *ret_ppm)
{
    uint64_t ppm = 0;
    bool fits = units_read_own(text, strlen(text), &(struct unit){"%", 10000}, 1, 1000000, &ppm);

    *ret_ppm = (uint32_t)ppm;
    return fits;
}

/* Reads "*", "127.0.0.1", "127.0.0.1:7002", "[::1]" or "[::1]:7002". */
static bool read_peer(const char *text, struct fault *fault)
{
    struct address_parts parts;
    char whole[WORD_MAX + 3];
    const char *reason;
    const char *last = strrchr(text, ']');
    bool has_port = strchr(last ? last : text, ':') != nullptr;

    fault->is_any_peer = strcmp(text, "*") == 0;
    if (fault->is_any_peer)
        return true;
    snprintf(whole, sizeof(whole), "%s%s", text, has_port ? "" : ":0");
    if (address_parse(whole, &parts, &reason) < 0 || parts.host != ADDRESS_HOST_NUMERIC)
        return false;
    memcpy(fault->peer.ip, parts.ip, sizeof(parts.ip));
    fault->peer.port = parts.port;
    return true;
}

static bool read_effect(struct words *words, struct fault *fault)
{
    const struct {
        const char *name;
        bool (*read)(const char *text, uint32_t *ret_number);
        uint32_t *number;
    } effects[] = {
        {"latency", read_time, &fault->latency_ms},
        {"jitter", read_time, &fault->jitter_ms},
        {"loss", read_share, &fault->loss_ppm},
        {"duplicate", read_share, &fault->duplicate_ppm},
    };

    if (strcmp(words->word, "cut") == 0) {
        fault->is_cut = true;
        return true;
    }
    for (size_t i = 0; i < sizeof(effects) / sizeof(effects[0]); i++)
        if (strcmp(words->word, effects[i].name) == 0)
            return next_word(words) && effects[i].read(words->word, effects[i].number);
    return false;
}

/* Returns NULL, or what it expected where it had to stop. */
static const char *read_fault(struct words *words, struct fault *fault)
{
    bool is_both = strcmp(words->word, "both") == 0;

    *fault = (struct fault){};
    fault->is_in = is_both || strcmp(words->word, "in") == 0;
    fault->is_out = is_both || strcmp(words->word, "out") == 0;
    if (!fault->is_in && !fault->is_out)
        return "in, out or both";
    if (!next_word(words) || !read_peer(words->word, fault))
        return "a peer: *, or an address in digits, with or without a port; IPv6 in brackets";
    while (next_word(words))
        if (!read_effect(words, fault))
            return "cut, latency or jitter with a time (20ms, 2s, up to 60s), loss or duplicate "
                   "with a share (5%)";
    return nullptr;
}

static void explain(size_t number, const char *word, const char *expected, struct text *text)
{
    text_print(text, "line %zu: found ", number);
    if (*word)
        text_add_escaped(text, word, strlen(word), TEXT_ESCAPE_ASCII);
    else
        text_add(text, "the end of the line");
    text_print(text, ", expected %s", expected);
}

bool fault_lines_read(const char *text, size_t size, struct fault *ret_faults, size_t *ret_count,
                      struct text *ret_explanation)
{
    struct typed typed;
    const char *line;

    *ret_count = 0;
    typed_begin(&typed, text, size);
    while (typed_next(&typed, &line, &size)) {
        struct words words = {.at = line, .end = line + size};
        const char *expected;

        if (words.end - words.at > LINE_MAX_SIZE ||
            memchr(words.at, '\0', (size_t)(words.end - words.at))) {
            explain(typed.line, "more than a line of text", "at most 256 bytes of text",
                    ret_explanation);
            return false;
        }
        if (!next_word(&words) || words.word[0] == '#')
            continue;
        if (*ret_count == FAULTS_MAX) {
            explain(typed.line, "one more", "at most 256 faults", ret_explanation);
            return false;
        }
        expected = read_fault(&words, &ret_faults[*ret_count]);
        if (expected) {
            explain(typed.line, words.word, expected, ret_explanation);
            return false;
        }
        (*ret_count)++;
    }
    return true;
}
