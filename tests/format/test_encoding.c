/* Hexadecimal digits, base64, and arrays that grow. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/base/array.h"
#include "gossip/base/base64.h"
#include "gossip/base/hex.h"

static void test_hex(void **)
{
    static const uint8_t bytes[] = {0x00, 0x9a, 0xff};
    static const char *const wrong[] = {"009aFF", "009ag0", "009a 0", "009a0"};
    uint8_t read[3];
    char digits[7];

    hex_write(bytes, sizeof(bytes), digits);
    assert_string_equal(digits, "009aff");
    assert_true(hex_read(digits, sizeof(read), read));
    assert_memory_equal(read, bytes, sizeof(bytes));
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
        assert_false(hex_read(wrong[i], sizeof(read), read));
    hex_write(bytes, 0, digits);
    assert_string_equal(digits, "");
}

/* The test vectors of RFC 4648, 10, and bytes that differ between the two forms. */
static void test_base64(void **)
{
    static const struct {
        const char *bytes;
        const char *padded;
        const char *url;
    } cases[] = {
        {"", "", ""},
        {"f", "Zg==", "Zg"},
        {"fo", "Zm8=", "Zm8"},
        {"foo", "Zm9v", "Zm9v"},
        {"foob", "Zm9vYg==", "Zm9vYg"},
        {"\xfb\xff\xfe", "+//+", "-__-"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        size_t size = strlen(cases[i].bytes);

        for (int form = BASE64_PADDED; form <= BASE64_URL; form++) {
            const char *expected = form == BASE64_URL ? cases[i].url : cases[i].padded;
            char text[16];
            uint8_t read[8];
            size_t read_size;

            assert_int_equal(base64_size(size, (enum base64_form)form), strlen(expected) + 1);
            base64_write((const uint8_t *)cases[i].bytes, size, (enum base64_form)form, text);
            assert_string_equal(text, expected);
            assert_true(base64_read(text, strlen(text), (enum base64_form)form, read, sizeof(read),
                                    &read_size));
            assert_int_equal(read_size, size);
            assert_memory_equal(read, cases[i].bytes, size);
        }
    }
}

/* Another text for the same bytes, what is cut short, and more than there is room for. */
static void test_base64_refuses(void **)
{
    static const struct {
        const char *text;
        enum base64_form form;
    } wrong[] = {
        {"Zh==", BASE64_PADDED}, {"Zg", BASE64_PADDED}, {"Zg==Zg==", BASE64_PADDED},
        {"Z", BASE64_URL},       {"Zh", BASE64_URL},    {"Zg==", BASE64_URL},
        {"+//+", BASE64_URL},    {"Zm 9v", BASE64_URL}, {"Zm9vYmFyZm9v", BASE64_URL},
    };
    uint8_t read[8];
    size_t size;

    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
        assert_false(base64_read(wrong[i].text, strlen(wrong[i].text), wrong[i].form, read,
                                 sizeof(read), &size));
}

static void test_array(void **)
{
    size_t capacity = 0;
    uint32_t *items = nullptr;

    for (uint32_t i = 0; i < 1000; i++) {
        uint32_t *wider = array_reserve(items, &capacity, i + 1, sizeof(*items));

        assert_non_null(wider);
        assert_true(capacity > i && capacity <= 16 + 2 * (size_t)i);
        items = wider;
        items[i] = i;
    }
    for (uint32_t i = 0; i < 1000; i++)
        assert_int_equal(items[i], i);
    /* What no memory can hold leaves things as they are. */
    assert_null(array_reserve(items, &capacity, SIZE_MAX / 2, sizeof(*items)));
    assert_int_equal(capacity, 1024);
    free(items);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hex),
        cmocka_unit_test(test_base64),
        cmocka_unit_test(test_base64_refuses),
        cmocka_unit_test(test_array),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
