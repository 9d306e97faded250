/*
 * Which answers to an exchange count, and how missing records are found. Each case tests one
 * condition, in a halted world (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/sync/exchange.h"
#include "gossip/sync/fetch/pull.h"
#include "tests/core/halted.h"
#include "tests/core/halted_talk.h"

GUARD(node_that_lacks_most_records_asks_for_a_range_if_there_is_room)
{
    static const size_t lacked[] = {14, 15, NEEDED_RECORDS_MAX - 1, NEEDED_RECORDS_MAX};
    uint8_t ids[NEEDED_RECORDS_MAX][GOSSIP_ID_SIZE] = {};

    for (size_t i = 0; i < NEEDED_RECORDS_MAX; i++)
        ids[i][GOSSIP_ID_SIZE - 1] = (uint8_t)(i + 1);
    for (int i = 0; is_case(i, 4); i++) {
        halt(2);
        answer_with((struct wire_list){},
                    (struct wire_list){.present = true,
                                       .last = ids[lacked[i] - 1],
                                       .entries = {ids[0], lacked[i] * GOSSIP_ID_SIZE}});
        assert_int_equal(n1->pulls.records_from_ms != 0, i == 1 || i == 2);
    }
}

GUARD(answer_to_an_exchange_counts_once)
{
    uint8_t message[GOSSIP_PLAIN_MAX];
    struct reader answer;
    size_t size;

    halt(2);
    OK(exchange_begin(n1, 0));
    carry(n1, n2, MESSAGE_DIGEST);
    answer = last_sent(n2, n1, MESSAGE_DIGEST);
    size = answer.size - GOSSIP_SIGNATURE_SIZE;
    memcpy(message, answer.data, size);
    assert_int_equal(tell(n2, n1, MESSAGE_DIGEST, message, size), GOSSIP_DATAGRAM_ACCEPTED);
    assert_int_equal(tell(n2, n1, MESSAGE_DIGEST, message, size), GOSSIP_DATAGRAM_UNASKED);
}

GUARD(search_for_records_takes_only_sound_ranges)
{
    static const struct {
        size_t size;
        uint8_t bytes[7 + 64];
    } cases[] = {
        {7, {[5] = 1}}, /* Sound: the sender has no record. */
        {0, {}},
        {7, {[5] = 1, 1}},           /* Cut short. */
        {7, {[4] = 9, 1}},           /* Too deep. */
        {71, {[4] = 8, 0, 4}},       /* Too deep for sums. */
        {55, {[6] = 3}},             /* Too few sums. */
        {7, {[5] = 3}},              /* Unknown content. */
        {7, {1, [4] = 1, 1}},        /* No range begins there. */
        {14, {[5] = 1, [12] = 1}},   /* A range twice. */
        {23, {[4] = 1, 1, 1, 0x10}}, /* An id outside its range. */
    };

    halt(2);
    for (int i = 0; is_case(i, sizeof(cases) / sizeof(*cases)); i++) {
        lose_mail();
        assert_int_equal(tell(n2, n1, MESSAGE_RECORD_SEARCH, cases[i].bytes, cases[i].size),
                         i == 0 ? GOSSIP_DATAGRAM_ACCEPTED : GOSSIP_DATAGRAM_MALFORMED);
        assert_int_equal(count_sent(n1, n2, ANY_KIND), i == 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(node_that_lacks_most_records_asks_for_a_range_if_there_is_room),
        GUARD_TEST(answer_to_an_exchange_counts_once),
        GUARD_TEST(search_for_records_takes_only_sound_ranges),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
