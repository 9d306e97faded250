/*
 * What readers show after pruning, floors and cuts. Each case tests one condition.
 */
#include "gossip/format/archive.h"
#include "gossip/format/token.h"
#include "gossip/library/reads/reader_steps.h"
#include "gossip/reader.h"
#include "gossip/view.h"
#include "tests/stories/mocked_room.h"
#include "tests/support/by_hand.h"

/* The program has popped two deliveries. Pruning may go past events that it has not removed. */
STORY(program_is_told_of_pruned_events, .stores = IN_MEMORY, .seed = 1)
{
    static const struct floor_marks known = {.passed = 1, .last_gone = 5};
    static const struct {
        struct floor_marks marks;
        unsigned told;
    } rows[] = {
        {{.passed = 1, .last_gone = 5}, 0}, {{.passed = 1, .last_gone = 6}, 1},
        {{.passed = 2, .last_gone = 5}, 0}, {{.passed = 3, .last_gone = 5}, 1},
        {{.passed = 5, .last_gone = 5}, 0}, {{.passed = 1, .last_gone = 5, .skips = 1}, 1},
    };
    struct gossip *gossip = begin_with_values(story, 1);
    struct gossip_event event;

    assert_int_equal(gossip_resume(gossip, "now"), 0);
    assert_int_equal(gossip_event_pop(gossip, &event), 0);
    cursor_clear(&gossip->cursor);
    gossip->after = 2;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        gossip->popped_floor = known;
        gossip->node->floor.marks = rows[i].marks;
        assert_int_equal(cursor_follow_floor(gossip), GOSSIP_OK);
        assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_PRUNED), rows[i].told);
    }
    story_end(story);
}

/* A cursor names an event that this node never has. It does not cover the one of the same seq. */
STORY(cursor_of_a_fork_hides_no_loss, .stores = IN_MEMORY, .seed = 1)
{
    for (uint64_t seq = 2; seq <= 4; seq++) {
        struct gossip *gossip = begin_with_values(story, 2);
        struct token_entry entry = {.seq = seq, .head = {1}};
        struct gossip_reader *reader;
        struct gossip_event event;
        char *cursor;

        memcpy(entry.id, author_of(story->world, 0)->stored.id, TOKEN_ID_SIZE);
        cursor = token_encode(TOKEN_CURSOR, gossip->node->identity->cluster, &entry, 1);
        assert_int_equal(gossip_has(gossip, cursor), seq == 2);
        assert_int_equal(gossip_reader_open(gossip, cursor, &reader), GOSSIP_OK);
        put(gossip, "c", 0);
        reader->keep_ms = 0; /* As at the limit. */
        assert_int_equal(prune_with(gossip, keep_none), 3);
        assert_int_equal(gossip_reader_next(reader, &event), seq < 4 ? GOSSIP_ERR_PRUNED : 0);
        assert_int_equal(gossip_reader_accept_loss(reader), seq < 4 ? 3 : 0);
        gossip_reader_close(reader);
        free(cursor);
        story_end(story);
    }
}

STORY(reader_notices_each_kind_of_floor, .stores = IN_MEMORY, .seed = 1)
{
    static const struct floor_marks rows[] = {
        {.passed = 1}, {.skips = 1}, {.last_gone = 1}, {.taken = 1}};

    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct gossip *gossip = begin_with_values(story, 1);
        struct gossip_reader *reader;

        assert_int_equal(gossip_reader_open(gossip, nullptr, &reader), GOSSIP_OK);
        assert_int_equal(reader_check(reader), GOSSIP_OK);
        author_of(story->world, 0)->stored.floor = 1;
        gossip->node->floor.marks = rows[i];
        assert_int_equal(reader_check(reader), GOSSIP_ERR_PRUNED);
        gossip_reader_close(reader);
        story_end(story);
    }
}

static void test_cut_covers_only_what_it_takes(void **)
{
    static const struct {
        struct gossip_author author;
        uint64_t seq;
        bool covers;
    } rows[] = {
        {{.have = 3}, 3, true},
        {{.have = 3}, 4, false},
        {{.have = 3, .cut = 4}, 4, true},
        {{.have = 3, .cut = 4}, 9, true},
        {{.have = 2, .cut = 4}, 3, false},
        {{.have = 2, .cut = 4}, 4, false},
    };

    for (size_t i = 0; i < COUNT_OF(rows); i++)
        assert_int_equal(author_covers(&rows[i].author, rows[i].seq), rows[i].covers);
}

STORY(reader_skips_what_no_longer_counts, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    struct gossip_reader *reader;
    struct gossip_event event;

    put(world_gossip(world, 1), "a", 0);
    put(world_gossip(world, 1), "b", 0);
    settle(world);
    authors_set_cut(&gossip->node->authors, author_of(world, 1), 2);
    assert_int_equal(gossip_reader_open(gossip, nullptr, &reader), GOSSIP_OK);
    assert_int_equal(reader_step(reader, &event), 1);
    assert_int_equal(reader_step(reader, &event), READER_PASSED);
    gossip->failed = GOSSIP_ERR_IO;
    assert_int_equal(gossip_reader_next(reader, &event), GOSSIP_ERR_IO);
    gossip_reader_close(reader);
    story_end(story);
}

/* n1 has delivered a before b, and the reader has had b at n2. */
STORY(reader_shows_only_what_is_new_to_the_program, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    struct gossip_reader *reader;
    struct gossip_event event;
    char *token;

    put(gossip, "a", 0);
    put(world_gossip(world, 1), "b", 0);
    assert_int_equal(gossip_token(world_gossip(world, 1), &token), GOSSIP_OK);
    resume_all(world);
    assert_true(world_leave(world, 1));
    settle(world);
    assert_int_equal(gossip_last_delivery(gossip), 3);
    assert_int_equal(gossip_reader_open(gossip, token, &reader), GOSSIP_OK);
    assert_int_equal(gossip_reader_next(reader, &event), 1);
    assert_string_equal(gossip_reader_key(reader), "a");
    assert_int_equal(gossip_reader_next(reader, &event), 0);
    gossip_reader_close(reader);
    free(token);
    story_end(story);
}

static const char *seqs_shown(struct gossip *gossip, struct gossip_reader *reader)
{
    static char keys[16];
    struct gossip_event event;
    size_t count = 0;
    int found;

    while ((found = reader ? gossip_reader_next(reader, &event)
                           : gossip_event_pop(gossip, &event)) == 1)
        keys[count++] = (char)('0' + event.dot.seq);
    snprintf(keys + count, 2, "%s", found == GOSSIP_ERR_PRUNED ? "P" : found < 0 ? "?" : "");
    return keys;
}

/* A cursor covers three events of n2, of which n1 has none or one. Then n1 gets four. */
STORY(reader_skips_what_is_still_to_come, .stores = IN_MEMORY, .seed = 1)
{
    for (unsigned i = 0; i < 8; i++) {
        const bool has_one = i & 1;
        const bool is_other = i & 2; /* The cursor means another third event. */
        const bool pops = i & 4;
        struct world *world = begin(story, 2);
        struct gossip *gossip = pause_all(world);
        struct gossip *writer = world_gossip(world, 1);
        struct gossip_reader *reader = nullptr;
        struct token token;
        char *cursor;
        char *kept;

        put(writer, "a", 0);
        if (has_one) {
            settle(world);
            pause_all(world);
        }
        put(writer, "b", 0);
        put(writer, "c", 0);
        assert_int_equal(gossip_token(writer, &cursor), GOSSIP_OK);
        assert_int_equal(
            token_decode(TOKEN_CURSOR, gossip->node->identity->cluster, cursor, &token, nullptr),
            GOSSIP_OK);
        free(cursor);
        token.entries[0].head[0] ^= is_other;
        cursor = token_encode(TOKEN_CURSOR, gossip->node->identity->cluster, token.entries, 1);
        assert_int_equal(gossip_has(gossip, cursor), 0);
        if (pops)
            assert_int_equal(gossip_resume(gossip, cursor), 1);
        else
            assert_int_equal(gossip_reader_open(gossip, cursor, &reader), GOSSIP_OK);
        assert_string_equal(seqs_shown(gossip, reader), "");
        assert_int_equal(gossip_cursor(gossip, &kept), GOSSIP_OK);
        assert_string_equal(pops ? kept : gossip_reader_cursor(reader), cursor);
        put(writer, "d", 0);
        for (unsigned j = 0; j < 100; j++) { /* By hand, since the world would pop the events. */
            assert_int_equal(gossip_run(j % 2 ? gossip : writer), GOSSIP_OK);
            world_run(world, 100);
        }
        assert_string_equal(seqs_shown(gossip, reader), is_other ? "1234" : "4");
        gossip_reader_close(reader);
        token_clear(&token);
        free(cursor);
        free(kept);
        story_end(story);
    }
}

/* The event that a cursor names arrives, and is pruned before the reader looks. */
STORY(floor_judges_what_was_still_to_come, .stores = IN_MEMORY, .seed = 1)
{
    for (uint8_t is_other = 0; is_other < 2; is_other++) {
        struct world *world = begin(story, 2);
        struct gossip *gossip = pause_all(world);
        struct gossip_reader *reader;
        struct token token;
        char *cursor;

        put(world_gossip(world, 1), "a", 0);
        assert_int_equal(gossip_token(world_gossip(world, 1), &cursor), GOSSIP_OK);
        assert_int_equal(
            token_decode(TOKEN_CURSOR, gossip->node->identity->cluster, cursor, &token, nullptr),
            GOSSIP_OK);
        free(cursor);
        token.entries[0].head[0] ^= is_other;
        cursor = token_encode(TOKEN_CURSOR, gossip->node->identity->cluster, token.entries, 1);
        assert_int_equal(gossip_reader_open(gossip, cursor, &reader), GOSSIP_OK);
        settle(world);
        reader->keep_ms = 0; /* As at the limit. */
        assert_int_equal(prune_with(gossip, keep_none), 1);
        assert_string_equal(seqs_shown(gossip, reader), is_other ? "P" : "");
        gossip_reader_close(reader);
        token_clear(&token);
        free(cursor);
        story_end(story);
    }
}

/* A program that drops repeated ids must lose no event by that. */
STORY(ids_differ_by_writer_and_payload, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    struct gossip_publication same = {.data = "x", .data_size = 1, .once = "o", .once_size = 1};
    struct event_notes notes[3];

    assert_int_equal(write_with(gossip, same), GOSSIP_OK);
    assert_int_equal(write_with(world_gossip(world, 1), same), GOSSIP_OK);
    settle(world);
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(
            event_notes_read(gossip, (struct gossip_dot){story_author(world, 0, i), 1}, &notes[i]),
            GOSSIP_OK);
    assert_int_equal(prune_with(gossip, keep_none), 2);
    same.data = "y";
    assert_int_equal(write_with(gossip, same), GOSSIP_OK);
    assert_int_equal(
        event_notes_read(gossip, (struct gossip_dot){gossip_self(gossip), 2}, &notes[2]),
        GOSSIP_OK);
    assert_string_not_equal(notes[0].id, notes[1].id);
    assert_string_not_equal(notes[0].id, notes[2].id);
    story_end(story);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cut_covers_only_what_it_takes),
    };

    return STORIES_RUN_WITH(tests);
}
