/*
 * Paths that lose large datagrams, and messages in pieces. Each case tests one condition, in a
 * halted world (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/sync/exchange.h"
#include "tests/core/halted.h"
#include "tests/core/halted_talk.h"

static enum gossip_verdict take_piece(struct path *path, uint64_t counter, const unsigned head[3],
                                      size_t bytes, size_t *ret_size)
{
    uint8_t piece[PIECE_HEADER_SIZE + GOSSIP_PLAIN_MAX] = {(uint8_t)head[0], (uint8_t)head[1]};
    uint8_t plain[GOSSIP_PLAIN_MAX];

    put_fixed(piece + 2, head[2], 2);
    return path_take_piece(path, (struct reader){piece, PIECE_HEADER_SIZE + bytes, 0, false},
                           &counter, plain, ret_size);
}

GUARD(path_is_narrow_after_nine_large_losses_in_a_row)
{
    constexpr int LATE_MS = 10;
    constexpr int KNOWN_MS = 600000;
    struct ack ack = {.size = ACK_BITS_LEAST / 8};
    struct path path = {};

    for (uint64_t counter = 1; counter <= 18; counter++) {
        assert_int_equal(path_count_pieces(&path, large.size, 0), 1);
        path_note_sent(&path, counter, counter == 9 ? 700 : GOSSIP_DATAGRAM_MAX, 0);
        path_note_ack(&path, &ack, LATE_MS, LATE_MS);
        ack.greatest = counter;
        ack.bits[0] = counter == 9;
        path_note_ack(&path, &ack, LATE_MS, LATE_MS - 1);
        assert_int_equal(path.trial_count, counter != 9);
        path_note_ack(&path, &ack, LATE_MS, LATE_MS);
    }
    path_doubt(&path);
    assert_int_equal(path_count_pieces(&path, 700 - BOX_OVERHEAD, KNOWN_MS), 1);
    assert_int_equal(path_count_pieces(&path, large.size, KNOWN_MS), 2);
    assert_int_equal(path_count_pieces(&path, large.size, KNOWN_MS + LATE_MS), 1);
}

GUARD(piece_must_fit_its_message)
{
    static const struct {
        uint64_t counter;
        unsigned head[3]; /* Index, count, and size of the message. */
        size_t bytes;
    } wrong[] = {
        {9, {0, 1, 6}, 6},  {9, {0, 4, 8}, 2},
        {9, {2, 2, 6}, 3},  {1, {2, 3, 6}, 2},
        {9, {0, 2, 1}, 0},  {9, {0, 2, GOSSIP_PLAIN_MAX + 1}, GOSSIP_PLAIN_MAX / 2},
        {9, {0, 2, 6}, 4},  {9, {0, 2, 6}, 2},
        {21, {1, 3, 9}, 3}, {21, {1, 2, 6}, 3},
    };
    struct path path = {};
    size_t size;

    assert_int_equal(take_piece(&path, 20, (unsigned[]){0, 3, 6}, 2, &size),
                     GOSSIP_DATAGRAM_ACCEPTED);
    for (int i = 0; is_case(i, sizeof(wrong) / sizeof(wrong[0])); i++) {
        size = 1;
        assert_int_equal(take_piece(&path, wrong[i].counter, wrong[i].head, wrong[i].bytes, &size),
                         GOSSIP_DATAGRAM_MALFORMED);
        assert_int_equal(size, 0);
    }
    take_piece(&path, 22, (unsigned[]){2, 3, 6}, 2, &size);
    assert_int_equal(size, 0);
    take_piece(&path, 31, (unsigned[]){1, 3, 6}, 2, &size);
    assert_int_equal(size, 0);
    take_piece(&path, 21, (unsigned[]){1, 3, 6}, 2, &size);
    assert_int_equal(size, 6);
    take_piece(&path, 21, (unsigned[]){1, 3, 6}, 2, &size);
    assert_int_equal(size, 0);
    path_drop_pieces(&path);
}

GUARD(message_in_pieces_is_checked_like_a_whole_one)
{
    enum { SIGNED_BY_ANOTHER, OF_TWO_BOOTS, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        uint8_t plain[GOSSIP_PLAIN_MAX] = {MESSAGE_DIGEST};
        uint8_t piece[GOSSIP_PLAIN_MAX];
        struct reader digest;
        struct peer *peer;
        size_t size;

        halt(2);
        peer = peer_of(n1, n2);
        OK(exchange_begin(n1, peer->number));
        digest = last_sent(n1, n2, MESSAGE_DIGEST);
        memcpy(plain + 1, digest.data, digest.size);
        size = digest.size + 1;
        tell(n2, n1, MESSAGE_PIECE, piece, piece_write(plain, size, 0, 2, piece));
        if (why == OF_TWO_BOOTS)
            peer_set_boot(peer, ++n2->boot.id, 0);
        assert_int_equal(tell(n2, n1, MESSAGE_PIECE, piece, piece_write(plain, size, 1, 2, piece)),
                         why == OF_TWO_BOOTS ? GOSSIP_DATAGRAM_ACCEPTED : GOSSIP_DATAGRAM_FORGED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(path_is_narrow_after_nine_large_losses_in_a_row),
        GUARD_TEST(piece_must_fit_its_message),
        GUARD_TEST(message_in_pieces_is_checked_like_a_whole_one),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
