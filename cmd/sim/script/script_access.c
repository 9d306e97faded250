/* Reads the statement access. */
#include "cmd/sim/script/script_reader.h"

#include "cmd/sim/world/access.h"

enum { TIME_MAX_MS = 60000 };

enum quality { DOWN, UP, LATENCY, JITTER, LOSS, QUEUE, QUALITIES };

#define QUALITY_WORDS "down, up, latency, jitter, loss or queue"

static const char *const quality_words[QUALITIES] = {"down",   "up",   "latency",
                                                     "jitter", "loss", "queue"};

static void read_quality(struct script_reader *reader, enum quality quality,
                         struct virtual_access *access)
{
    if (quality == DOWN)
        access->down = reader_need_bandwidth(reader);
    else if (quality == UP)
        access->up = reader_need_bandwidth(reader);
    else if (quality == LATENCY)
        access->latency_ms = (uint32_t)reader_need_time(reader, "latency", 0, TIME_MAX_MS);
    else if (quality == JITTER)
        access->jitter_ms = (uint32_t)reader_need_time(reader, "jitter", 0, TIME_MAX_MS);
    else if (quality == LOSS)
        access->loss_ppm = reader_need_percent(reader);
    else
        access->queue_ms = (uint32_t)reader_need_time(reader, "the queue", 1, TIME_MAX_MS);
}

/* Nodes are often called after their lines, as in `access wifi wifi`. */
static bool is_of_line(const struct token *token)
{
    return token_is_word(token, "off") ||
           token_find_word(token, access_names, ACCESS_PROFILES) >= 0 ||
           token_find_word(token, quality_words, QUALITIES) >= 0;
}

void reader_read_access(struct script_reader *reader, struct statement *statement)
{
    bool is_said[QUALITIES] = {false};
    int profile;

    reader->ends_nodes = is_of_line;
    reader_need_choice(reader, statement);
    reader->ends_nodes = NULL;
    if (reader_take_word(reader, "off"))
        return;
    statement->access.queue_ms = ACCESS_QUEUE_MS;
    profile = token_find_word(reader_peek(reader), access_names, ACCESS_PROFILES);
    if (profile >= 0) {
        reader_take(reader);
        statement->access = access_profiles[profile];
    } else if (token_find_word(reader_peek(reader), quality_words, QUALITIES) < 0) {
        reader_refuse(reader, reader_peek(reader),
                      "another node, off, a profile (lte, wifi, satellite, 2g, bufferbloat, "
                      "asymmetric or awful), or " QUALITY_WORDS);
    }
    while (!reader->failed && !reader_is_at_end(reader)) {
        const struct token *token = reader_take(reader);
        int word = token_find_word(token, quality_words, QUALITIES);

        if (word < 0 || is_said[word]) {
            reader_refuse(reader, token, QUALITY_WORDS ", each once");
            return;
        }
        is_said[word] = true;
        read_quality(reader, (enum quality)word, &statement->access);
    }
}
