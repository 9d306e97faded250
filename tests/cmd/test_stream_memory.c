/* Streams of the local API when memory runs out: a line is whole, or the stream ends before it. */
#include "tests/cmd/api_world.h"
#include "tests/support/allocation.h"

constexpr int EVENTS = 3;

/* Reads until there is nothing more, while the nth allocation fails. Returns what ended it. */
static int read_all(struct api_stream *stream, size_t nth, struct text *ret_text)
{
    char buffer[7];
    int count;

    allocation_fail(nth);
    while ((count = api_stream_read(stream, buffer, sizeof(buffer))) > 0 ||
           count == API_STREAM_AGAIN) {
        size_t left = allocation_to_fail;

        allocation_fail(0); /* The test's own text has memory. */
        text_add_bytes(ret_text, buffer, count > 0 ? (size_t)count : 0);
        allocation_fail(left);
    }
    return count;
}

static void check_stream(const char *path, enum form form, int end)
{
    struct world *world = make_world("n1", "n2");
    struct node *node = &world->nodes[0];
    bool has_failed = true;
    size_t failures = 0;

    for (int i = 0; i < EVENTS; i++)
        publish_text(node, "A text that is so long that a line of it does not fit into the first "
                           "hundred and twenty-eight bytes, and has to grow.");
    for (size_t nth = 1; has_failed; nth++) {
        struct api_response response = request(node, "GET", path, none, form);
        struct text text = {};
        size_t lines = 0;
        int result;

        assert_int_equal(response.status, 200);
        result = read_all(response.stream, nth, &text);
        has_failed = allocation_to_fail == 0;
        allocation_fail(0);
        for (size_t i = 0; i < text.size; i++)
            lines += text.data[i] == '\n';
        if (text.size > 0 && text.data[text.size - 1] != '\n')
            fail_msg("%s ends in half a line when allocation %zu fails: %s", path, nth, text.data);
        assert_int_equal(result, lines == EVENTS ? end : GOSSIP_ERR_NOMEM);
        failures += result == GOSSIP_ERR_NOMEM;
        text_clear(&text);
        api_response_clear(&response);
    }
    assert_true(failures > EVENTS);
    destroy_world(world);
}

static void test_watch(void **)
{
    check_stream("/v1/watch", JSON, API_STREAM_WAITS);
    check_stream("/v1/watch", PLAIN, API_STREAM_WAITS);
}

static void test_log(void **)
{
    check_stream("/v1/log", JSON, 0);
    check_stream("/v1/log", PLAIN, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_watch),
        cmocka_unit_test(test_log),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
