/* Names the characters that word processors and PDF files put in place of plain ones. */
#include "cmd/lab/sim/script/script_reader.h"

#include <inttypes.h>

#include "gossip/base/utf8.h"

static const char quote[] = "\"";
static const char apostrophe[] = "\" around a text, or ' before an epoch";

static const struct {
    uint32_t point;
    const char *name;
    const char *plain;
} lookalikes[] = {
    {0x201c, "left double quotation mark", quote},
    {0x201d, "right double quotation mark", quote},
    {0x201e, "double low-9 quotation mark", quote},
    {0x00ab, "left-pointing double angle quotation mark", quote},
    {0x00bb, "right-pointing double angle quotation mark", quote},
    {0x2033, "double prime", quote},
    {0xff02, "fullwidth quotation mark", quote},
    {0x2018, "left single quotation mark", apostrophe},
    {0x2019, "right single quotation mark", apostrophe},
    {0x201a, "single low-9 quotation mark", apostrophe},
    {0x2032, "prime", apostrophe},
    {0x00b4, "acute accent", apostrophe},
    {0x2010, "hyphen", "-"},
    {0x2011, "non-breaking hyphen", "-"},
    {0x2012, "figure dash", "-"},
    {0x2013, "en dash", "-"},
    {0x2014, "em dash", "-"},
    {0x2212, "minus sign", "-"},
    {0x00a0, "no-break space", "a plain space"},
    {0x2002, "en space", "a plain space"},
    {0x2003, "em space", "a plain space"},
    {0x2007, "figure space", "a plain space"},
    {0x2009, "thin space", "a plain space"},
    {0x200a, "hair space", "a plain space"},
    {0x202f, "narrow no-break space", "a plain space"},
    {0x3000, "ideographic space", "a plain space"},
    {0x00ad, "soft hyphen", "nothing: remove it"},
    {0x200b, "zero width space", "nothing: remove it"},
    {0x200e, "left-to-right mark", "nothing: remove it"},
    {0x2060, "word joiner", "nothing: remove it"},
    {0xfeff, "byte-order mark", "nothing: remove it"},
    {0x2192, "rightwards arrow", "->"},
    {0x2194, "left right arrow", "<->"},
    {0x2264, "less-than or equal to", "<="},
    {0x2265, "greater-than or equal to", ">="},
    {0x2217, "asterisk operator", "*"},
    {0xff05, "fullwidth percent sign", "%"},
    {0xff5c, "fullwidth vertical line", "|"},
};

static bool describe(const char *at, const char *end, bool only_quotes,
                     struct explanation *explanation)
{
    uint32_t point;

    if (utf8_decode((const uint8_t *)at, (size_t)(end - at), &point) < 2)
        return false;
    for (size_t i = 0; i < COUNT_OF(lookalikes); i++) {
        if (lookalikes[i].point == point && (!only_quotes || lookalikes[i].plain == quote)) {
            explanation_set(explanation, "found U+%04" PRIX32 " (%s), expected %s", point,
                            lookalikes[i].name, lookalikes[i].plain);
            return true;
        }
    }
    return false;
}

bool script_is_lookalike(const char *at, const char *end, struct explanation *explanation)
{
    return describe(at, end, false, explanation);
}

void reader_refuse_lookalike(struct script_reader *reader, const char *at, const char *end,
                             bool only_quotes)
{
    struct explanation explanation;

    for (; at < end && !reader->failed; at++)
        if (describe(at, end, only_quotes, &explanation))
            reader_fail(reader, "%s", explanation.text);
}
