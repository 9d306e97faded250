#include "cmd/base/args/when.h"

#include <stddef.h>
#include <string.h>
#include <time.h>

#include "cmd/base/units.h"

/* Reads exactly count digits, as a number from low to high. */
static bool read_digits(const char **text, int count, int low, int high, int *ret_number)
{
    int number = 0;

    for (int i = 0; i < count; i++, (*text)++) {
        if (**text < '0' || **text > '9')
            return false;
        number = number * 10 + (**text - '0');
    }
    *ret_number = number;
    return number >= low && number <= high;
}

static bool read_mark(const char **text, const char *marks)
{
    if (**text == '\0' || !strchr(marks, **text))
        return false;
    (*text)++;
    return true;
}

static int days_of(int year, int month)
{
    static const int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    bool leaps = (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;

    return month == 2 && leaps ? 29 : days[month - 1];
}

static bool read_date(const char **text, struct tm *ret_parts)
{
    int year;
    int month;
    int day;

    if (!read_digits(text, 4, 1970, 9999, &year) || !read_mark(text, "-") ||
        !read_digits(text, 2, 1, 12, &month) || !read_mark(text, "-") ||
        !read_digits(text, 2, 1, days_of(year, month), &day))
        return false;
    *ret_parts = (struct tm){.tm_year = year - 1900, .tm_mon = month - 1, .tm_mday = day};
    return true;
}

/* Reads a fraction: a point and digits, or a comma, as date(1) prints it. */
static bool read_fraction(const char **text, int *ret_ms)
{
    int weight = 100;
    int ms = 0;

    *ret_ms = 0;
    if (!read_mark(text, ".,"))
        return true;
    if (**text < '0' || **text > '9')
        return false;
    for (; **text >= '0' && **text <= '9'; (*text)++, weight /= 10)
        ms += (**text - '0') * weight;
    *ret_ms = ms;
    return true;
}

/* Reads Z or an offset from UTC. The colon may be missing, as in the output of date(1). In a URL +
 * means a blank, so we read a blank as +. */
static bool read_offset(const char **text, int64_t *ret_seconds)
{
    int64_t sign = **text == '-' ? -1 : 1;
    int hours;
    int minutes;

    *ret_seconds = 0;
    if (read_mark(text, "Zz"))
        return true;
    if (!read_mark(text, "+- ") || !read_digits(text, 2, 0, 23, &hours))
        return false;
    read_mark(text, ":");
    if (!read_digits(text, 2, 0, 59, &minutes))
        return false;
    *ret_seconds = sign * (hours * 3600 + minutes * 60);
    return true;
}

/* Reads 04:05, 04:05:06 or 04:05:06.789. A leap second is the first of the next minute. */
static bool read_hour(const char **text, struct tm *parts, int *ret_ms)
{
    return read_mark(text, "Tt ") && read_digits(text, 2, 0, 23, &parts->tm_hour) &&
           read_mark(text, ":") && read_digits(text, 2, 0, 59, &parts->tm_min) &&
           (!read_mark(text, ":") ||
            (read_digits(text, 2, 0, 60, &parts->tm_sec) && read_fraction(text, ret_ms)));
}

static bool is_local_utc(struct tm parts)
{
    time_t seconds = timegm(&parts);

    tzset();
    return localtime_r(&seconds, &parts) && parts.tm_gmtoff == 0;
}

static const char *read_point(const char *text, uint64_t *ret_ms)
{
    struct tm parts;
    int64_t offset = 0;
    int64_t ms;
    int fraction = 0;

    if (!read_date(&text, &parts))
        return "has no date from 1970 on";
    if (*text) {
        if (!read_hour(&text, &parts, &fraction))
            return "has no time of day after its date";
        if (!*text && !is_local_utc(parts))
            return "could be in UTC or in local time without Z or an offset such as +01:00";
        if (*text && (!read_offset(&text, &offset) || *text))
            return "does not end with Z or an offset such as +01:00";
    }
    ms = ((int64_t)timegm(&parts) - offset) * 1000 + fraction;
    *ret_ms = ms > 0 ? (uint64_t)ms : 0;
    return nullptr;
}

const char *when_read(const char *text, uint64_t now_ms, uint64_t *ret_ms)
{
    const char *fault;
    size_t digits = strspn(text, "0123456789");
    uint64_t ago;

    if (text[digits] == '-' && *text != '-')
        return read_point(text, ret_ms);
    if (digits > 0 && text[strspn(text, "0123456789.")] == '\0')
        return "could be an age or a Unix time without a unit such as s";
    fault = units_read(text, strlen(text), MEASURE_TIME, 0, &ago);
    /* More days than units_read() takes mean "ever". */
    if (fault && digits > 0 && digits <= 10 && strcmp(text + digits, "d") == 0) {
        fault = nullptr;
        ago = UINT64_MAX;
    }
    if (!fault)
        *ret_ms = ago < now_ms ? now_ms - ago : 0;
    return fault;
}
