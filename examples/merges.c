/*
 * The four merges of merge.h, and what each of them loses. scene.h says how to build it.
 */
#include "merge.h"
#include "scene.h"

#include <inttypes.h>

static uint64_t ticket; /* Not needed here: commit() waits for each result. */

static void show_newest(struct gossip *a, struct gossip *b)
{
    puts("Newest loses every other value.");
    put(a, "title", "Draft", NULL);
    put(b, "title", "Plan", NULL);
    sync_all();
    shows(a, "title", "Plan | Draft");
    expect(commit(a, merge_newest(a, "title", &ticket)) == 1, "one value is dropped");
    sync_all();
    all_show("title", "Plan");
    expect(merge_newest(b, "title", &ticket) == 0, "nothing is left to merge");
}

static void show_union(struct gossip *a, struct gossip *b)
{
    puts("\nA union loses removals: a takes the pen out, and it comes back.");
    put(a, "list", "book,pen", NULL);
    sync_all();
    put(a, "list", "book,pencil", NULL);
    put(b, "list", "book,pen,lamp", NULL);
    sync_all();
    commit(a, merge_union(a, "list", &ticket));
    sync_all();
    all_show("list", "book,pen,lamp,pencil");
    expect(merge_union(b, "list", &ticket) == 0, "nothing is left to merge");
}

static void has_tag(struct gossip *node, const char *expected)
{
    report(node, "tags/red", check(set_has(node, "tags/red"), "set") ? "in" : "out", expected);
}

static void show_set(struct gossip *a, struct gossip *b)
{
    puts("\nA set loses a removal only if the same element is added concurrently.");
    commit(a, set_add(a, "tags/red", &ticket));
    sync_all();
    commit(a, set_add(a, "tags/red", &ticket));
    commit(b, set_remove(b, "tags/red", &ticket));
    has_tag(b, "out");
    sync_all();
    has_tag(b, "in");
}

static void count(struct gossip *node, int64_t amount)
{
    commit(node, gossip_add(node, "stock", amount, &ticket));
}

static const struct gossip_query stock = {.size = sizeof(stock), .key = "stock"};

static void has_stock(struct gossip *node, const char *expected)
{
    char text[24];
    int64_t sum = 0;

    check(gossip_sum(node, &stock, &sum, NULL), "counter");
    snprintf(text, sizeof(text), "%" PRId64, sum);
    report(node, "stock", text, expected);
}

static void show_counter(struct gossip *a, struct gossip *b)
{
    puts("\nA counter loses no concurrent change, but cannot keep a bound: 10 - 7 - 6.");
    count(a, 10);
    sync_all();
    count(a, -7);
    count(b, -6);
    sync_all();
    has_stock(a, "-3");
    has_stock(b, "-3");

    puts("\nA node that has lost its disk counts right before its old events are back: 4 more.");
    a = lose_disk(a);
    count(a, 4);
    sync_all();
    has_stock(b, "1");

    put(b, "stock/note", "1 0 or so", NULL);
    expect(gossip_sum(b, &stock, &(int64_t){0}, NULL) == GOSSIP_ERR_FOREIGN,
           "other values are an error");
}

int main(void)
{
    struct gossip *a = start("a");
    struct gossip *b = start("b");

    show_newest(a, b);
    show_union(a, b);
    show_set(a, b);
    show_counter(a, b);
    return finish();
}
