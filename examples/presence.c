/*
 * Configuration and presence by key. Anybody writes "config/NAME", and the newest value counts.
 * Each service writes only its own "up/NAME", again and again; one that stops doing so counts as
 * gone. scene.h says how to build it.
 */
#include "merge.h"
#include "scene.h"

/* Far more than wall clocks differ. Every announcement stays on disk, so make few. */
enum { GONE_AFTER_MS = 15 * 60 * 1000 };

/* Events tell which settings have changed. Their data may be outdated, so the service reads the
 * key. It writes nothing to settle a conflict: every node has the same newest value. */
static void reloads(struct gossip *service, const char *expected)
{
    char key[GOSSIP_VALUE_KEY_MAX + 1], level[TEXT_MAX] = "unchanged";
    struct gossip_event event;

    while (check(gossip_event_pop(service, &event), "event") == 1) {
        struct gossip_value newest = {.size = sizeof(newest)};
        struct gossip_values *values;

        if (check(gossip_event_key(service, event.dot, key), "key") == 0 ||
            strcmp(key, "config/log") != 0)
            continue;
        level[0] = '\0';
        check(open_key(service, key, &values), key);
        if (check(gossip_values_next(values, &newest), key) == 1)
            append(level, "", newest.data, newest.data_size);
        gossip_values_close(values);
    }
    report(service, "log level", level, expected);
}

static void finds(struct gossip *service, const char *expected)
{
    const struct gossip_query query = {
        .size = sizeof(query), .key = "up/", .match = GOSSIP_MATCH_PREFIX};
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values;
    char addresses[TEXT_MAX] = "";

    check(gossip_values_open(service, &query, &values), "presence");
    while (check(gossip_values_next(values, &value), "presence") == 1) {
        if (value.index == 0 && value.time_ms + GONE_AFTER_MS > scene.now_ms)
            append(addresses, ", ", value.data, value.data_size);
    }
    gossip_values_close(values);
    report(service, "finds", addresses, expected);
}

int main(void)
{
    struct gossip *web = start("web");
    struct gossip *mail = start("mail");
    struct gossip *search = start("search");
    uint64_t ticket;

    puts("Two operators change a setting at different nodes. All services take the newest.");
    put(web, "config/log", "warn", NULL);
    put(mail, "config/log", "debug", NULL);
    reloads(web, "warn");
    sync_all();
    reloads(web, "debug");
    reloads(mail, "debug"); /* Although "warn" has arrived here last. */
    reloads(search, "debug");
    shows(web, "config/log", "debug | warn"); /* Operators can still see the conflict. */

    puts("\nThree services announce where they are.");
    put(web, "up/web", "web:80", NULL);
    put(mail, "up/mail", "mail:25", NULL);
    put(search, "up/search", "search:9200", NULL);
    sync_all();
    finds(web, "mail:25, search:9200, web:80");
    reloads(web, "unchanged");

    puts("\nMail shuts down, and deletes its key.");
    commit(mail, set_remove(mail, "up/mail", &ticket));
    sync_all();
    finds(web, "search:9200, web:80");

    puts("\nSearch crashes. Its key stays, but grows old.");
    scene.now_ms += GONE_AFTER_MS;
    put(web, "up/web", "web:80", NULL);
    finds(web, "web:80");
    return finish();
}
