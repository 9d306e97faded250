/* A chart draws its numbers where its axes say. */
#include "cmd/picture/export/chart.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* The number after key, in the first line that has mark. */
static double number_at(const struct text *svg, const char *mark, const char *key)
{
    const char *line = strstr(svg->data, mark);

    assert_non_null(line);
    while (line[-1] != '\n')
        line--;
    line = strstr(line, key);
    assert_non_null(line);
    if (*key != ' ') /* A command of a path: skip x. */
        return strtod(strchr(line, ' '), NULL);
    return strtod(line + strlen(key), NULL);
}

static void assert_near(double a, double b)
{
    if (!(fabs(a - b) < 0.3))
        fail_msg("%g is not %g", a, b);
}

static void assert_at_tick(const struct text *svg, const char *mark, const char *command,
                           const char *tick)
{
    assert_near(number_at(svg, mark, command), number_at(svg, tick, " y=\"") - 4);
}

static void test_median_and_quartiles(void **state)
{
    const struct chart_column column = {"<ring>", NAN};
    const struct chart_point points[] = {
        {0, 0, 70, true}, {0, 0, 10}, {0, 0, NAN}, {0, 0, 30}, {0, 0, 10}};
    struct text svg = {0};

    (void)state;
    chart_write(&(struct chart){.y_name = "time",
                                .y_unit = "ms",
                                .columns = &column,
                                .column_count = 1,
                                .points = points,
                                .point_count = 5},
                &svg);
    assert_at_tick(&svg, "class=\"median\"", "M", ">20<");
    assert_at_tick(&svg, "class=\"spread\"", "M", ">40<");
    assert_at_tick(&svg, "class=\"spread\"", "L", ">10<");
    assert_at_tick(&svg, "class=\"failed\"", "M", ">70<");
    assert_non_null(strstr(svg.data, ">(1)<"));
    assert_non_null(strstr(svg.data, ">time (ms)<"));
    assert_non_null(strstr(svg.data, ">&#60;ring&#62;<"));
    text_clear(&svg);
}

static void test_scales(void **state)
{
    static const struct {
        double a, b, c;
        double share; /* Of the way from a to c, where b stands. */
    } cases[] = {
        {0, 5, 20, 0.25}, {20, 5, 0, 0.75}, {1, 10, 10000, 0.25}, {1, 1, 9, 0.5}, {1, NAN, 9, 0.5}};

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct chart_column columns[] = {
            {"a", cases[i].a}, {"b", cases[i].b}, {"c", cases[i].c}};
        struct text svg = {0};
        double a;

        chart_write(&(struct chart){.columns = columns, .column_count = 3}, &svg);
        a = number_at(&svg, ">a<", " x=\"");
        assert_near(number_at(&svg, ">b<", " x=\""),
                    a + cases[i].share * (number_at(&svg, ">c<", " x=\"") - a));
        assert_int_equal(strstr(svg.data, "logarithmic") != NULL, cases[i].c == 10000);
        assert_null(strstr(svg.data, "nan"));
        text_clear(&svg);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_median_and_quartiles),
        cmocka_unit_test(test_scales),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
