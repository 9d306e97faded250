/*
 * 60 editors change one list at the same time, through three servers. No edit is lost, not even
 * among editors at one server: each hands back the context that it has read. Editors need no entry
 * in any clock for that, so clocks have three entries. scene.h says how to build it.
 */
#include "merge.h"
#include "scene.h"

enum { EDITORS = 60, SERVERS = 3 };

static struct reading screens[EDITORS];

static const char *item_of(int editor)
{
    static char item[16];

    snprintf(item, sizeof(item), "item%02d", editor);
    return item;
}

int main(void)
{
    struct gossip *servers[SERVERS];
    struct reading list;
    uint64_t ticket;

    servers[0] = start("a");
    servers[1] = start("b");
    servers[2] = start("c");
    put(servers[0], "list", "agenda", NULL);
    sync_all();

    puts("All editors open the list. Then each adds an item, and saves.");
    for (int i = 0; i < EDITORS; i++)
        screens[i] = get(servers[i % SERVERS], "list");
    for (int i = 0; i < EDITORS; i++) {
        append(screens[i].text, ",", item_of(i), strlen(item_of(i)));
        put(servers[i % SERVERS], "list", screens[i].text, screens[i].context);
    }
    sync_all();
    list = get(servers[1], "list");
    printf("%zu values, and a context of %zu characters\n", list.count, strlen(list.context));
    expect(list.count == EDITORS, "a value of each editor");

    puts("\nOne server writes their union.");
    commit(servers[1], merge_union(servers[1], "list", &ticket));
    sync_all();
    for (int server = 0; server < SERVERS; server++) {
        list = get(servers[server], "list");
        expect(list.count == 1, "one value");
        for (int i = 0; i < EDITORS; i++)
            expect(strstr(list.text, item_of(i)) != NULL, item_of(i));
        shows_clock(servers[server], "{a:21 b:21 c:20}");
    }
    printf("1 value with all items, and a context of %zu characters\n", strlen(list.context));
    expect(strlen(list.context) == strlen(screens[0].context), "a context as short as at first");
    return finish();
}
