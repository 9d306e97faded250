#include "cmd/server/node/health/stolen.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/base/json_writer.h"
#include "cmd/server/node/health/advice.h"
#include "cmd/server/node/health/members.h"
#include "gossip/base/least.h"
#include "gossip/library/reads/values.h"
#include "gossip/values.h"

/* The node does nothing else meanwhile, and a thief can write any number of events. */
constexpr int READ_MAX = 16384;
constexpr int KEYS_MAX = 1000;
constexpr int LAST_MAX = 5;
constexpr int VALUE_SHOWN = 60;

static void add_value(const uint8_t *data, size_t size, struct text *text)
{
    text_add(text, " \"");
    text_add_escaped(text, data, (size_t)least(size, VALUE_SHOWN), TEXT_ESCAPE_TERMINAL);
    text_add(text, size > VALUE_SHOWN ? "...\"" : "\"");
}

/* Returns 1, or 0 if the event has no key. */
static int add_write(const struct subject *subject, struct gossip_dot dot, bool is_first,
                     struct text *text)
{
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    struct gossip_event event;
    int result = gossip_event_get(subject->gossip, dot, &event);

    if (result >= 0)
        result = gossip_event_key(subject->gossip, dot, key);
    if (result <= 0)
        return result;
    text_add(text, is_first ? "its last writes still count:\n  " : "  ");
    names_add_dot(subject->names, dot, text);
    text_add(text, event.data ? "  put " : "  delete ");
    text_add_escaped(text, key, strlen(key), TEXT_ESCAPE_TERMINAL);
    if (event.data)
        add_value(event.data, event.size, text);
    text_add(text, "\n");
    return 1;
}

/* Each epoch has its turn, because a thief can go on in an old one. */
int stolen_add_last(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE],
                    struct text *text)
{
    const char *name = members_name(subject, key);
    struct gossip_author author;
    size_t looked = 0;
    int shown = 0;

    for (uint32_t i = (uint32_t)gossip_author_count(subject->gossip); i-- > 0;) {
        struct gossip_dot dot = {i, gossip_vclock_get(gossip_clock(subject->gossip), i)};
        int enough = shown < LAST_MAX ? LAST_MAX : shown + 1;

        if (!subject_author(subject, i, &author) || memcmp(author.key, key, GOSSIP_KEY_SIZE) != 0)
            continue;
        for (; dot.seq > author.floor && shown < enough && looked++ < READ_MAX; dot.seq--) {
            int result = add_write(subject, dot, shown == 0, text);

            if (result < 0)
                return result;
            shown += result;
        }
    }
    if (shown == 0 && looked <= READ_MAX)
        return GOSSIP_OK;
    text_print(text,
               "to take back what a thief wrote, find the last good event with `gossip log "
               "--author %s",
               name);
    advice_add(subject, "{dir}`, and run `gossip evict --after EVENT ", SIZE_MAX, text);
    text_add(text, name);
    advice_add(subject, "{dir}`\n", SIZE_MAX, text);
    return GOSSIP_OK;
}

static int add_change(const struct subject *subject, const char *key,
                      const struct gossip_vclock *kept, bool plain, struct text *text)
{
    struct gossip_query query = {.size = sizeof(query), .key = key, .partial = true};
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values = nullptr;
    int result = gossip_values_open(subject->gossip, &query, &values);

    if (result >= 0)
        result = values_read_as_of(values, kept);
    if (plain) {
        text_add_escaped(text, key, strlen(key), TEXT_ESCAPE_TERMINAL);
        text_add(text, " will have");
    } else {
        json_open(text, nullptr);
        json_put_string(text, "key", key);
        json_open_list(text, "values");
    }
    while (result >= 0 && (result = gossip_values_next(values, &value)) > 0) {
        struct text dot = {};

        if (plain) {
            text_add(text, value.index > 0 ? " and" : "");
            add_value(value.data, value.data_size, text);
        } else {
            names_add_dot(subject->names, value.dot, &dot);
            json_put_text(text, nullptr, &dot);
        }
    }
    if (plain) {
        text_add(text, value.count == 0 ? " no value\n" : "\n");
    } else {
        json_close_list(text);
        json_close(text);
    }
    gossip_values_close(values);
    return result;
}

/* The keys of the events that are taken back, each once and with its NUL. */
struct losses {
    struct text keys;
    size_t key_count;
    uint64_t events;
    uint64_t looked; /* At so many of them. */
};

static void note_key(struct losses *losses, const char *key)
{
    for (size_t at = 0; at < losses->keys.size; at += strlen(losses->keys.data + at) + 1) {
        if (strcmp(losses->keys.data + at, key) == 0)
            return;
    }
    text_add_bytes(&losses->keys, key, strlen(key) + 1);
    losses->key_count++;
}

static int find_losses(struct gossip *gossip, const struct gossip_vclock *kept,
                       struct losses *losses)
{
    const struct gossip_vclock *have = gossip_clock(gossip);
    char key[GOSSIP_VALUE_KEY_MAX + 1];

    for (size_t i = 0; i < have->count; i++) {
        struct gossip_dot dot = {have->authors[i], gossip_vclock_get(kept, have->authors[i])};

        losses->events += have->counters[i] - dot.seq;
        while (dot.seq++ < have->counters[i] && losses->looked < READ_MAX &&
               losses->key_count < KEYS_MAX) {
            int result = gossip_event_key(gossip, dot, key);

            if (result < 0)
                return result;
            if (result > 0)
                note_key(losses, key);
            losses->looked++;
        }
    }
    return losses->keys.failed ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}

int stolen_add_changes(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE],
                       const struct gossip_vclock *kept, bool plain, struct text *text)
{
    char name[GOSSIP_NAME_MAX + 1];
    struct losses losses = {};
    int error = find_losses(subject->gossip, kept, &losses);

    if (plain) {
        text_print(text,
                   "this takes back %" PRIu64
                   " of the events that this node has of %s, and all that it lacks\n",
                   losses.events, members_name(subject, key));
    } else {
        json_put_number(text, "taken_back", losses.events);
        json_put_number(text, "unlisted", losses.events - losses.looked);
        json_open_list(text, "keys");
    }
    for (size_t at = 0; at < losses.keys.size && error >= 0;
         at += strlen(losses.keys.data + at) + 1)
        error = add_change(subject, losses.keys.data + at, kept, plain, text);
    if (!plain)
        json_close_list(text);
    else if (losses.looked < losses.events)
        text_print(text,
                   "the keys of %" PRIu64 " more events are not listed; `gossip log` shows them\n",
                   losses.events - losses.looked);
    for (size_t i = 0; plain && members_next_admitted(subject, key, &i, name);)
        text_print(text, "%s, which it has admitted, will stay with all its writes\n", name);
    text_clear(&losses.keys);
    return error;
}
