/* A chart draws its numbers where its axes say. */
#include "cmd/lab/picture/export/chart.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cmd/verbs/lab/run/formula.h"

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
        return strtod(strchr(line, ' '), nullptr);
    return strtod(line + strlen(key), nullptr);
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

static void test_median_and_quartiles(void **)
{
    const struct chart_column column = {"<ring>", NAN};
    const struct chart_point points[] = {
        {0, 0, 70, true}, {0, 0, 10}, {0, 0, NAN}, {0, 0, 30}, {0, 0, 10}};
    struct text svg = {};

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

static void test_scales(void **)
{
    static const struct {
        double a, b, c;
        double share; /* Of the way from a to c, where b stands. */
    } cases[] = {
        {0, 5, 20, 0.25}, {20, 5, 0, 0.75}, {1, 10, 10000, 0.25}, {1, 1, 9, 0.5}, {1, NAN, 9, 0.5}};

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct chart_column columns[] = {
            {"a", cases[i].a}, {"b", cases[i].b}, {"c", cases[i].c}};
        struct text svg = {};
        double a;

        chart_write(&(struct chart){.columns = columns, .column_count = 3}, &svg);
        a = number_at(&svg, ">a<", " x=\"");
        assert_near(number_at(&svg, ">b<", " x=\""),
                    a + cases[i].share * (number_at(&svg, ">c<", " x=\"") - a));
        assert_int_equal(strstr(svg.data, "logarithmic") != nullptr, cases[i].c == 10000);
        assert_null(strstr(svg.data, "nan"));
        text_clear(&svg);
    }
}

/* 0 of 4 is at most 49 %, and 1 of 4 between 4.6 and 69.9 %. */
static void test_share_of_failures(void **)
{
    const struct chart_column column = {"all", NAN};

    for (int failed = 0; failed <= 1; failed++) {
        const struct chart_point points[4] = {{.failed = failed}};
        struct text svg = {};
        double zero, percent;

        chart_write(&(struct chart){.shows_failures = true,
                                    .columns = &column,
                                    .column_count = 1,
                                    .points = points,
                                    .point_count = 4},
                    &svg);
        zero = number_at(&svg, ">0<", " y=\"") - 4;
        percent = (number_at(&svg, ">40<", " y=\"") - 4 - zero) / 40;
        assert_near(number_at(&svg, "\"share\"", " cy=\""), zero + 25 * failed * percent);
        assert_near(number_at(&svg, "\"spread\"", "M"), zero + (failed ? 69.94 : 48.99) * percent);
        assert_near(number_at(&svg, "\"spread\"", "L"), zero + 4.56 * failed * percent);
        text_clear(&svg);
    }
}

static double compute(const struct chart *chart, size_t curve, double number)
{
    double result;

    assert_null(formula_compute(chart->curves[curve], "n", number, &result));
    return result;
}

static void test_wild_curves(void **)
{
    static const char *const curves[] = {"1/(n-2)", "ln(-n)", "10^307*n", "-10^307*n", "10^-320"};
    const struct chart_column columns[] = {{"a", 1}, {"b", 2}, {"c", 9}};

    for (size_t i = 0; i < sizeof(curves) / sizeof(curves[0]); i++) {
        struct text svg = {};

        chart_write(&(struct chart){.columns = columns,
                                    .column_count = 3,
                                    .curves = &curves[i],
                                    .curve_count = 1,
                                    .compute = compute},
                    &svg);
        assert_null(strstr(svg.data, "nan"));
        assert_null(strstr(svg.data, "inf"));
        text_clear(&svg);
    }
}

static void test_formulas(void **)
{
    static const struct {
        const char *text;
        double value; /* For n = 8. */
        const char *wrong;
    } cases[] = {{"log2 n + ln n", 5.079},
                 {" log2(n)^2 ", 9},
                 {"n-2-1", 5},
                 {"n/2/2", 2},
                 {"1+2*n^2", 129},
                 {"2^3^2", 512},
                 {"-n^2", -64},
                 {"2^-1*n", 4},
                 {"sqrt(n+1)*log10(1e2)", 6},
                 {"2n", 0, "n"},
                 {"nan", 0, "nan"},
                 {"n+", 0, ""},
                 {"(n", 0, ""},
                 {"(x)", 0, "x)"},
                 {"n)", 0, ")"},
                 {"", 0, ""}};

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        double value;
        const char *wrong = formula_compute(cases[i].text, "n", 8, &value);

        assert_string_equal(wrong ? wrong : "none", cases[i].wrong ? cases[i].wrong : "none");
        if (!wrong)
            assert_near(100 * value, 100 * cases[i].value);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_median_and_quartiles),
        cmocka_unit_test(test_scales),
        cmocka_unit_test(test_share_of_failures),
        cmocka_unit_test(test_wild_curves),
        cmocka_unit_test(test_formulas),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
