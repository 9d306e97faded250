/*
 * Whoever keeps looking at what the members have sees the truth, and a rare look stays cheap. The
 * table has each call, route, verb and metric that tells it. A verb prints its route's plain text.
 */
#include "gossip/state/pace.h"
#include "tests/cmd/api_by_hand.h"

constexpr int LOOKER = 1;
constexpr int WRITER = 2;
constexpr int NODES_MAX = 16;
constexpr int POLLS = 10;

struct cluster {
    unsigned nodes;
    const char *config;
    bool is_star; /* The looker hears only the first node. */
};

static unsigned nodes;
static struct gossip_dot written;

/* ---- The calls. Each returns whether it shows that a member has the last write. ---- */

static bool by_peer(size_t index)
{
    struct gossip_peer peer;

    return gossip_peer(gossip, index, &peer) == GOSSIP_OK &&
           (peer.still_in_step || gossip_peer_is_indirect(gossip, index));
}

static bool by_member(size_t index)
{
    struct gossip_member member = {.size = sizeof(member)};

    return gossip_member_get(gossip, index, &member) == GOSSIP_OK && member.has != nullptr &&
           member.lacks == 0;
}

static bool by_health(size_t index)
{
    struct gossip_health health = {.size = sizeof(health)};

    return gossip_health(gossip, index, &health) == GOSSIP_OK &&
           health.progress == GOSSIP_PROGRESS_CAUGHT_UP;
}

static bool by_lacks_since(size_t index)
{
    return gossip_member_lacks_since(gossip, index, nullptr) == 0;
}

static bool by_received(size_t index)
{
    return gossip_received_by(gossip, written) > (int)index;
}

static bool by_received_directly(size_t index)
{
    int indirect = 0;

    for (size_t i = 0; i + 1 < nodes; i++)
        indirect += gossip_peer_is_indirect(gossip, i);
    return gossip_received_directly_by(gossip, written) + indirect > (int)index;
}

/* One scrape serves all members. It names the ten that lack most. */
static bool by_metric_of_member(size_t index)
{
    struct api_response response;
    bool is_true = true;

    if (index > 0)
        return true;
    response = ask_with("GET /metrics", (struct api_request){});
    for (const char *at = response.body.data;
         (at = strstr(at, "\ngossip_member_lacks_events{")) != nullptr; at++)
        is_true = is_true && strncmp(strchr(at, '}'), "} 0\n", 4) == 0;
    api_response_clear(&response);
    return is_true;
}

static const struct look {
    const char *name;
    bool (*call)(size_t index);
    const char *request;
    const char *text; /* The true answer has it so often: */
    enum { NEVER, ONCE, FOR_EACH_OTHER, FOR_EACH } count;
    bool is_plain;
    bool needs_mesh;
} looks[] = {
    {"gossip_peer()", by_peer},
    {"gossip_member_get()", by_member},
    {"gossip_health()", by_health},
    {"gossip_member_lacks_since()", by_lacks_since},
    {"gossip_received_by()", by_received},
    {"gossip_received_directly_by()", by_received_directly},
    {"peers --json", nullptr, "GET /v1/peers", "\"lacks\":0,", FOR_EACH_OTHER},
    {"its progress", nullptr, "GET /v1/peers", "\"progress\":\"caught-up\"", FOR_EACH_OTHER},
    {"status --json", nullptr, "GET /v1/status", "\"waits_for\":[]", ONCE},
    {"top --json", nullptr, "GET /v1/live", "\"lacks\":0,", FOR_EACH},
    {"peers", nullptr, "GET /v1/peers", " since ", NEVER, .is_plain = true},
    {"status", nullptr, "GET /v1/status", "waits for", NEVER, .is_plain = true},
    {"top", nullptr, "GET /v1/live", "yet to confirm", NEVER, .is_plain = true},
    {"gossip_pruning_holders", nullptr, "GET /metrics", "holders{why=\"lacks\"} 0\n", ONCE},
    {"gossip_member_lacks_events", by_metric_of_member},
    {"gossip_pruning_holder_lacks_events", nullptr, "GET /metrics", "why=\"none\"} 0\n", ONCE},
    {"gossip_peers_in_step", nullptr, "GET /metrics", "\ngossip_peers_in_step %u\n", ONCE,
     .needs_mesh = true},
};

static bool answers_truly(const struct look *look)
{
    const unsigned counts[] = {0, 1, nodes - 1, nodes};
    struct api_response response =
        ask_with(look->request, (struct api_request){.plain = look->is_plain});
    size_t size = strcspn(look->text, "%");
    unsigned count = 0;
    char text[64];

    snprintf(text, sizeof(text), "%.*s", (int)size, look->text);
    if (look->text[size] == '%')
        snprintf(text + size, sizeof(text) - size, "%u\n", nodes - 1);
    assert_int_equal(response.status, 200);
    for (const char *at = response.body.data; (at = strstr(at, text)) != nullptr; at++)
        count++;
    api_response_clear(&response);
    return count == counts[look->count];
}

static bool sees_truth(const struct look *look)
{
    bool is_true = look->call != nullptr || answers_truly(look);

    for (size_t i = 0; look->call != nullptr && i + 1 < nodes; i++)
        is_true = look->call(i) && is_true;
    world_wake(world, &world->nodes[LOOKER]);
    return is_true;
}

static void write_one(void)
{
    written.seq = story_tells(world, WRITER, "x");
    story_await(world, LOOKER, WRITER, written.seq);
    written.author = story_author(world, LOOKER, WRITER);
}

/* Returns when the nodes have long been quiet. */
static void begin_far(struct story *story, const struct cluster *cluster)
{
    gossip = nullptr;
    nodes = cluster->nodes;
    world = story_begin(story, nodes);
    virtual_network_set_default(world_network(world), &(struct virtual_link){.latency_ms = 40});
    if (cluster->is_star) {
        story_part_all(world);
        for (unsigned i = 1; i < nodes; i++)
            story_link(world, 0, i);
    }
    for (unsigned i = 0; i < nodes; i++) {
        world_stop(world, i);
        world_configure(world, i, cluster->config);
    }
    for (unsigned i = 0; i < nodes; i++)
        world_start(world, i);
    write_one();
    world_run(world, 7 * (uint64_t)STORY_MINUTE_MS);
    gossip = world_gossip(world, LOOKER);
    assert_int_equal(api_create(&(struct api_options){.gossip = gossip,
                                                      .identity = gossip->options.identity,
                                                      .transport = gossip->options.transport,
                                                      .period_ms = 1000},
                                &api),
                     GOSSIP_OK);
}

STORY(each_poll_is_right_within_ten_periods, .stores = ON_SQLITE, .seed = 1)
{
    static const struct cluster clusters[] = {
        {6, ""}, {NODES_MAX, "keep = 7d\n"}, {6, "", .is_star = true}};

    for (const struct cluster *cluster = clusters; cluster < clusters + COUNT_OF(clusters);
         cluster++) {
        for (const struct look *look = looks; look < looks + COUNT_OF(looks); look++) {
            unsigned polls = 0;

            if (look->needs_mesh && cluster->is_star)
                continue;
            begin_far(story, cluster);
            write_one();
            /* Otherwise the row could not fail. */
            if (sees_truth(look))
                fail_msg("%s is right at once among %u nodes", look->name, nodes);
            do {
                if (polls++ == POLLS)
                    fail_msg("%s is still wrong in cluster %td", look->name, cluster - clusters);
                world_run(world, STORY_SECOND_MS);
            } while (!sees_truth(look));
            close_api(story);
        }
    }
}

/* What the looker sends in five minutes, in which an event comes every ten seconds. */
static uint64_t count_sent(struct story *story, const struct look *look, unsigned pause_s)
{
    uint64_t sent;

    begin_far(story, &(struct cluster){6, "keep = 7d\n"});
    sent = world_sent(world, LOOKER);
    for (unsigned second = 0; second < 300; second++) {
        if (look != nullptr && second % pause_s == 0)
            (void)sees_truth(look);
        if (second % 10 == 0)
            write_one();
        if (pause_s > 5)
            assert_false(pace_needs_to_know(gossip->node));
        world_run(world, STORY_SECOND_MS);
    }
    sent = world_sent(world, LOOKER) - sent;
    close_api(story);
    return sent;
}

STORY(rare_look_costs_no_more_than_a_scrape, .stores = ON_SQLITE, .seed = 1)
{
    static const struct look free_looks[] = {
        {.request = "GET /readyz", .text = "ready"},
        {.request = "GET /healthz", .text = "ok"},
        {.request = "GET /v1/status?passive=1", .text = "lacks"},
        {.request = "GET /v1/peers?passive=1", .text = "lacks"},
        {.request = "GET /v1/members?passive=1", .text = "lacks"}};
    uint64_t unasked = count_sent(story, nullptr, 15);
    uint64_t scraped = count_sent(story, &looks[COUNT_OF(looks) - 1], 15);

    assert_true(unasked < scraped);
    for (size_t i = 0; i < COUNT_OF(free_looks); i++)
        assert_int_equal(count_sent(story, &free_looks[i], 1), unasked);
    for (size_t i = 0; i < COUNT_OF(looks); i++)
        assert_in_range(count_sent(story, &looks[i], 15), unasked, scraped);
}

int main(void)
{
    return STORIES_RUN();
}
