#include "cmd/base/units.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

constexpr int SCALE_MAX = 10000000;

/* Of each measure, the largest first. The first word is printed; case does not matter. */
static const struct row {
    enum measure measure;
    uint64_t worth;
    const char *words;
} rows[] = {
    {MEASURE_TIME, 604800000, "w week weeks"},
    {MEASURE_TIME, 86400000, "d day days"},
    {MEASURE_TIME, 3600000, "h hr hrs hour hours"},
    {MEASURE_TIME, 60000, "min m mins minute minutes"},
    {MEASURE_TIME, 1000, "s sec secs second seconds"},
    {MEASURE_TIME, 1, "ms msec millisecond milliseconds"},
    {MEASURE_SIZE, UINT64_C(1) << 40, "TiB Ti"},
    {MEASURE_SIZE, UINT64_C(1000000000000), "TB"},
    {MEASURE_SIZE, 1 << 30, "GiB Gi"},
    {MEASURE_SIZE, 1000000000, "GB"},
    {MEASURE_SIZE, 1 << 20, "MiB Mi"},
    {MEASURE_SIZE, 1000000, "MB"},
    {MEASURE_SIZE, 1 << 10, "KiB Ki"},
    {MEASURE_SIZE, 1000, "kB"},
    {MEASURE_SIZE, 1, "B byte bytes"},
    {MEASURE_RATE, 1 << 30, "GiB/s"},
    {MEASURE_RATE, 1000000000, "GB/s"},
    {MEASURE_RATE, 125000000, "Gbit/s Gbps Gbit"},
    {MEASURE_RATE, 1 << 20, "MiB/s"},
    {MEASURE_RATE, 1000000, "MB/s"},
    {MEASURE_RATE, 125000, "Mbit/s Mbps Mbit"},
    {MEASURE_RATE, 1 << 10, "KiB/s"},
    {MEASURE_RATE, 1000, "kB/s"},
    {MEASURE_RATE, 125, "kbit/s kbps kbit"},
    {MEASURE_RATE, 1, "B/s"},
};

constexpr int ROWS = sizeof(rows) / sizeof(rows[0]);

static const char too_large[] = "is too large";

static const struct row *find_row(const char *word, size_t length)
{
    for (const struct row *row = rows; row < rows + ROWS; row++) {
        for (const char *at = row->words; *at; at += strspn(at, " ")) {
            size_t size = strcspn(at, " ");

            if (size == length && strncasecmp(at, word, length) == 0)
                return row;
            at += size;
        }
    }
    return nullptr;
}

uint64_t units_worth(const char *word, size_t length)
{
    const struct row *row = find_row(word, length);

    return row ? row->worth : 0;
}

/* A number, digits / scale, and the word after it. */
struct term {
    uint64_t digits;
    uint64_t scale;
    bool has_point; /* And no exponent. */
    const char *word;
    size_t length;
};

static bool is_digit_at(const char *at, const char *end)
{
    return at < end && isdigit((unsigned char)*at);
}

/* Appends the digits at *at to *number, which stays above UNITS_MAX once it is. Returns how many.
 */
static size_t read_digits(const char **at, const char *end, uint64_t *number)
{
    const char *start = *at;

    for (; is_digit_at(*at, end); (*at)++)
        if (*number <= UNITS_MAX)
            *number = *number * 10 + (uint64_t)(**at - '0');
    return (size_t)(*at - start);
}

static void skip_blanks(const char **at, const char *end)
{
    while (*at < end && isblank((unsigned char)**at))
        (*at)++;
}

/* Reads 25, 2.5 or 25e3, and all up to the next digit as its word. */
static const char *read_term(const char **at, const char *end, struct term *ret_term)
{
    struct term term = {.scale = 1};
    uint64_t decimals = 0;
    uint64_t power = 0;

    if (read_digits(at, end, &term.digits) == 0)
        return "does not begin with a number";
    if (is_digit_at(*at + 1, end) && **at == '.') {
        (*at)++;
        decimals = read_digits(at, end, &term.digits);
        term.has_point = true;
    }
    if (is_digit_at(*at + 1, end) && **at == 'e') {
        (*at)++;
        read_digits(at, end, &power);
        term.has_point = false;
    }
    if (*at < end && (**at == ',' || **at == '.'))
        return "has a comma or a point that could mean thousands";
    for (; power > decimals && term.digits > 0 && term.digits <= UNITS_MAX; power--)
        term.digits *= 10;
    if (term.digits > UNITS_MAX)
        return too_large;
    for (; decimals > power && term.scale <= SCALE_MAX; decimals--) {
        if (term.digits % 10 == 0)
            term.digits /= 10;
        else
            term.scale *= 10;
    }
    skip_blanks(at, end);
    for (term.word = *at; *at < end && !isdigit((unsigned char)**at); (*at)++)
        if (!isblank((unsigned char)**at))
            term.length = (size_t)(*at + 1 - term.word);
    *ret_term = term;
    return term.scale > SCALE_MAX ? "has too many digits" : nullptr;
}

/* The smallest unit takes no fraction: 1.000 events may mean a thousand. */
static const char *add_term(const struct term *term, uint64_t worth, bool rounds, uint64_t *amount)
{
    uint64_t whole = term->digits / term->scale;
    uint64_t part = term->digits % term->scale * worth;

    if (worth == 1 && term->has_point)
        return "has a point, but must be whole";
    if (part % term->scale != 0 && (!rounds || worth == 1))
        return "is finer than can be counted";
    if (whole > UNITS_MAX / worth)
        return too_large;
    *amount += whole * worth + part / term->scale;
    return *amount > UNITS_MAX ? too_large : nullptr;
}

static bool is_letter(const struct term *term, const char *letters)
{
    return term->length == 1 && *term->word && strchr(letters, *term->word);
}

/* Why the word, which may be a unit, cannot be trusted; or NULL. */
static const char *doubt_of(const struct term *term, enum measure measure)
{
    if (measure == MEASURE_TIME && is_letter(term, "M"))
        return "could mean minutes or months";
    if (measure == MEASURE_SIZE && is_letter(term, "kKmMgGtT"))
        return "could count by 1000 or by 1024";
    if (measure == MEASURE_RATE && term->length == 4 &&
        (memcmp(term->word + 1, "Bps", 3) == 0 || memcmp(term->word + 1, "b/s", 3) == 0))
        return "could mean bits or bytes";
    return nullptr;
}

const char *units_read(const char *text, size_t length, enum measure measure, uint64_t bare,
                       uint64_t *ret_amount)
{
    const char *end = text + length;
    const char *at = text;
    const char *fault;
    uint64_t last = UINT64_MAX;
    uint64_t amount = 0;

    do {
        struct term term;
        const struct row *row;

        if ((fault = read_term(&at, end, &term)) || (fault = doubt_of(&term, measure)))
            return fault;
        row = find_row(term.word, term.length);
        if (term.length == 0 && at < end)
            return "has a blank between digits";
        if (term.length == 0 && (bare == 0 || last != UINT64_MAX))
            return "has a number without a unit";
        if (term.length > 0 && (!row || row->measure != measure))
            return row ? "has a unit of something else" : "has an unknown unit";
        /* Only times add up, as 1h30m. */
        if (last != UINT64_MAX && (measure != MEASURE_TIME || row->worth >= last))
            return "has units that do not go together";
        last = row ? row->worth : bare;
        fault = add_term(&term, last, measure != MEASURE_TIME, &amount);
    } while (!fault && at < end);
    if (!fault)
        *ret_amount = amount;
    return fault;
}

const char *units_read_any(const char *text, enum measure *ret_measure, uint64_t *ret_amount)
{
    size_t length = strlen(text);
    const char *at = text;
    struct term term;
    const char *fault = read_term(&at, text + length, &term);
    const struct row *row = fault ? nullptr : find_row(term.word, term.length);

    if (fault)
        return fault;
    if (is_letter(&term, "mM") && !*at)
        return "could mean minutes, months, megabytes or millions";
    if (is_letter(&term, "kKgGtT"))
        return "could mean bytes or events";
    *ret_measure = row && row->measure != MEASURE_RATE ? row->measure : MEASURE_COUNT;
    return units_read(text, length, *ret_measure, *ret_measure == MEASURE_COUNT, ret_amount);
}

bool units_read_own(const char *text, size_t length, const struct unit *units, size_t count,
                    uint64_t maximum, uint64_t *ret_amount)
{
    const char *at = text;
    struct term term;

    if (read_term(&at, text + length, &term) || at < text + length)
        return false;
    *ret_amount = 0;
    for (const struct unit *unit = units; unit < units + count; unit++)
        if (term.length == strlen(unit->word) &&
            strncasecmp(term.word, unit->word, term.length) == 0)
            return !add_term(&term, unit->worth, false, ret_amount) && *ret_amount <= maximum;
    return false;
}

static struct units_text write_up_to(enum measure measure, uint64_t amount, uint64_t largest)
{
    const struct row *row = rows;
    struct units_text written;

    while (row < rows + ROWS &&
           (row->measure != measure || row->worth > largest || amount % row->worth != 0))
        row++;
    if (row == rows + ROWS)
        snprintf(written.text, sizeof(written.text), "%" PRIu64, amount);
    else
        snprintf(written.text, sizeof(written.text), "%" PRIu64 "%.*s", amount / row->worth,
                 (int)strcspn(row->words, " "), row->words);
    return written;
}

struct units_text units_write(enum measure measure, uint64_t amount)
{
    if (measure == MEASURE_TIME) /* People count in days, not in weeks. */
        return write_up_to(measure, amount, amount == 0 ? 1000 : 86400000);
    return write_up_to(measure, amount, amount == 0 ? 1 : UINT64_MAX);
}

struct units_text units_write_seconds(uint64_t ms)
{
    return write_up_to(MEASURE_TIME, ms, 1000);
}

struct units_text units_write_exactly(uint64_t ms)
{
    struct units_text written;

    snprintf(written.text, sizeof(written.text), "%" PRIu64 ".%03" PRIu64 " s", ms / 1000,
             ms % 1000);
    return written;
}

struct units_text units_write_roughly(uint64_t ms)
{
    const struct row *row = &rows[1];
    struct units_text written;

    while (row->worth > 1000 && ms < 2 * row->worth)
        row++;
    if (row->worth == 1000)
        snprintf(written.text, sizeof(written.text), "%u.%u s", (unsigned)(ms / 1000),
                 (unsigned)(ms % 1000 / 100));
    else
        snprintf(written.text, sizeof(written.text), "%" PRIu64 " %.*s", ms / row->worth,
                 (int)strcspn(row->words, " "), row->words);
    return written;
}

struct units_text units_write_size(uint64_t bytes)
{
    struct units_text size;
    uint64_t tenths = bytes / 100;
    const char *prefix = "kMGTPE";

    for (; tenths >= 10000; tenths /= 1000)
        prefix++;
    if (tenths < 100 && tenths % 10 != 0)
        snprintf(size.text, sizeof(size.text), "%u.%u %cB", (unsigned)tenths / 10,
                 (unsigned)tenths % 10, *prefix);
    else
        snprintf(size.text, sizeof(size.text), "%u %cB", (unsigned)tenths / 10, *prefix);
    return size;
}
