#include "cmd/base/json_writer.h"

#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/base/splitmix.h"
#include "gossip/base/utf8.h"

static void test_commas_follow_every_kind_of_value(void **)
{
    struct text text = {};

    json_open(&text, nullptr);
    json_open_list(&text, "a\"");
    json_put_flag(&text, nullptr, true);
    json_put_flag(&text, nullptr, false);
    json_put_string(&text, nullptr, nullptr);
    json_put_known(&text, nullptr, UINT64_MAX);
    json_put_number(&text, nullptr, UINT64_MAX);
    json_put_signed(&text, nullptr, INT64_MIN);
    json_put_tenths(&text, nullptr, 0.26);
    json_put_string(&text, nullptr, "[");
    json_put_hex(&text, nullptr, (const uint8_t *)"\x0f", 1);
    json_put_base64(&text, nullptr, (const uint8_t *)"\xff", 1);
    json_put_time(&text, nullptr, 1);
    json_open(&text, nullptr);
    json_close(&text);
    json_put_text(&text, nullptr, &(struct text){});
    json_close_list(&text);
    json_put_string(&text, "b", "\xff\\");
    json_close_line(&text);
    json_put_number(&text, nullptr, 0);
    assert_string_equal(text.data, "{\"a\\\"\":[true,false,null,null,18446744073709551615,"
                                   "-9223372036854775808,0.3,\"[\",\"0f\",\"/w==\","
                                   "\"1970-01-01T00:00:00.001Z\",{},\"\"],"
                                   "\"b\":\"\\\\xff\\\\\\\\\"}\n0");
    text_clear(&text);
}

static void test_escape_stops_between_characters(void **)
{
    static const char *const shown[] = {"", "a", "ab", "ab", "ab\\n"};

    for (size_t i = 0; i < sizeof(shown) / sizeof(shown[0]); i++) {
        struct text text = {};

        assert_int_equal(json_escape(&text, "ab\n", 3, i), i == 4);
        assert_string_equal(text.data, shown[i]);
        text_clear(&text);
    }
}

static void test_each_byte_at_each_place_of_a_word(void **)
{
    for (unsigned i = 0; i < 256 * 17; i++) {
        uint8_t data[] = "~ !#[]~ ~ !#[]~ a";
        struct text text = {};
        unsigned byte = data[i / 256] = (uint8_t)i;

        json_escape(&text, data, 17, SIZE_MAX);
        assert_int_equal(text.size > 17, byte < ' ' || byte > '~' || byte == '"' || byte == '\\');
        assert_int_equal(utf8_is_valid(data, 17), byte < 0x80);
        text_clear(&text);
    }
}

/* Jansson reads any string, and gets the same bytes if they were UTF-8. */
static void test_another_reader_agrees(void **)
{
    static const char *const pieces[] = {"\xc3\xa9", "\xe2\x80\xa8", "\xf0\x9f\x98\x80",
                                         "\xf4\x8f\xbf\xbf", "\xed\xa0\x80"};
    struct splitmix lots = {1};

    for (int i = 0; i < 20000; i++) {
        struct text data = {};
        struct text text = {};
        json_t *value;

        for (uint64_t left = 1 + splitmix_next(&lots) % 6; left > 0; left--) {
            uint64_t lot = splitmix_next(&lots) % 160;

            if (lot < 135)
                text_add_char(&data, (char)lot);
            else
                text_add(&data, pieces[lot % 5]);
        }
        json_put_bytes(&text, nullptr, data.data, data.size);
        for (size_t j = 0; j < text.size; j++)
            assert_in_range(text.data[j], ' ', '~');
        value = json_loadb(text.data, text.size, JSON_DECODE_ANY | JSON_ALLOW_NUL, nullptr);
        assert_non_null(value);
        if (utf8_is_valid(data.data, data.size)) {
            assert_int_equal(json_string_length(value), data.size);
            assert_memory_equal(json_string_value(value), data.data, data.size);
        }
        json_decref(value);
        text_clear(&data);
        text_clear(&text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_commas_follow_every_kind_of_value),
        cmocka_unit_test(test_escape_stops_between_characters),
        cmocka_unit_test(test_each_byte_at_each_place_of_a_word),
        cmocka_unit_test(test_another_reader_agrees),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
