#include "cmd/server/node/health/names.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/hex.h"
#include "gossip/clocks/author_name.h"
#include "gossip/library/admin/membership.h"

/* Epoch and id in hex. Somebody can copy another author's epoch, but then the ids differ. */
constexpr int DIGITS_SIZE = 2 * (GOSSIP_EPOCH_SIZE + GOSSIP_ID_SIZE);
constexpr int EPOCH_DIGITS_MIN = 4;
constexpr int ID_DIGITS_MIN = 8;
constexpr int CANDIDATES_MAX = 5;

struct name {
    uint32_t author;
    size_t rank;
    uint8_t key[GOSSIP_KEY_SIZE];
    bool is_cut;
    bool is_plain; /* The base alone names this author. */
    int told;      /* How many digits distinguish it from the others. */
    /* The name in the certificate; empty if the certificate is missing. */
    char base[GOSSIP_NAME_MAX + 1];
    char digits[DIGITS_SIZE + 1]; /* Epoch, then id; without a certificate, only the id. */
    char shown[GOSSIP_VCLOCK_NAME_MAX];
};

struct names {
    size_t count;
    bool *is_former; /* By author number; NULL until names_fold(). */
    bool folds;
    struct name **sorted;  /* The entries by their rank. */
    struct name entries[]; /* By author number. */
};

static int compare_bases(const void *a, const void *b)
{
    const struct name *const *first = a;
    const struct name *const *second = b;
    int order = strcmp((*first)->base, (*second)->base);

    return order ? order : strcmp((*first)->digits, (*second)->digits);
}

static int compare_shown(const void *a, const void *b)
{
    const struct name *const *first = a;
    const struct name *const *second = b;

    return strcmp((*first)->shown, (*second)->shown);
}

static size_t common_prefix(const struct name *a, const struct name *b)
{
    size_t size = 0;

    while (a->digits[size] && a->digits[size] == b->digits[size])
        size++;
    return size;
}

static bool share_base(const struct name *a, const struct name *b)
{
    return strcmp(a->base, b->base) == 0;
}

/* Finds out which of the authors with the same base is called by the base alone. */
static void find_plain(struct name **sharers, size_t count, names_first *is_first, void *context)
{
    struct name_sharers all = {};

    if (count > 1 && sharers[0]->base[0] == '\0')
        return;
    for (size_t i = 0; i < count; i++) {
        sharers[i]->is_plain = count > 1 && is_first(context, sharers[i]->author);
        name_sharers_add(&all, sharers[i]->key, sharers[i]->is_plain, sharers[i]->is_cut);
    }
    for (size_t i = 0; i < count; i++)
        sharers[i]->is_plain = name_sharers_mean(&all, sharers[i]->is_plain);
}

/* Names are sorted, so the most similar name is a neighbour. */
static void show_name(struct name *name, const struct name *before, const struct name *after)
{
    bool missing = name->base[0] == '\0';
    size_t digits = missing ? ID_DIGITS_MIN : EPOCH_DIGITS_MIN;
    const struct name *neighbours[] = {before, after};

    for (size_t i = 0; i < 2; i++) {
        if (!neighbours[i] || !share_base(neighbours[i], name))
            continue;
        if (common_prefix(name, neighbours[i]) >= digits)
            digits = common_prefix(name, neighbours[i]) + 1;
    }
    if (digits > strlen(name->digits))
        digits = strlen(name->digits);
    name->told = (int)digits;
    if (missing)
        snprintf(name->shown, sizeof(name->shown), "?%.*s", name->told, name->digits);
    else if (name->is_plain)
        strcpy(name->shown, name->base);
    else
        snprintf(name->shown, sizeof(name->shown), "%s#%.*s", name->base, name->told, name->digits);
}

static void rank_names(struct names *names)
{
    qsort(names->sorted, names->count, sizeof(*names->sorted), compare_shown);
    for (size_t i = 0; i < names->count; i++)
        names->sorted[i]->rank = i;
}

int names_create(const struct gossip_author *authors, size_t count, names_first *is_first,
                 void *context, struct names **ret_names)
{
    struct names *names = malloc(sizeof(*names) + count * sizeof(names->entries[0]));
    struct name **sorted = malloc((count ? count : 1) * sizeof(*sorted));

    if (!names || !sorted) {
        free(names);
        free(sorted);
        return GOSSIP_ERR_NOMEM;
    }
    names->count = count;
    names->is_former = nullptr;
    names->folds = false;
    names->sorted = sorted;
    for (size_t i = 0; i < count; i++) {
        struct name *name = &names->entries[i];
        char *digits = name->digits;

        assert(authors[i].number == i);
        assert(!authors[i].name || strlen(authors[i].name) <= GOSSIP_NAME_MAX);
        *name = (struct name){.author = (uint32_t)i, .is_cut = authors[i].cut != 0};
        memcpy(name->key, authors[i].key, GOSSIP_KEY_SIZE);
        if (authors[i].name) {
            strcpy(name->base, authors[i].name);
            hex_write(authors[i].epoch, GOSSIP_EPOCH_SIZE, digits);
            digits += 2 * GOSSIP_EPOCH_SIZE;
        }
        hex_write(authors[i].id, GOSSIP_ID_SIZE, digits);
        sorted[i] = name;
    }
    qsort(sorted, count, sizeof(*sorted), compare_bases);
    for (size_t start = 0, end; start < count; start = end) {
        for (end = start + 1; end < count && share_base(sorted[start], sorted[end]);)
            end++;
        find_plain(sorted + start, end - start, is_first, context);
    }
    for (size_t i = 0; i < count; i++)
        show_name(sorted[i], i > 0 ? sorted[i - 1] : nullptr,
                  i + 1 < count ? sorted[i + 1] : nullptr);
    rank_names(names);
    *ret_names = names;
    return GOSSIP_OK;
}

void names_destroy(struct names *names)
{
    if (!names)
        return;
    free(names->is_former);
    free(names->sorted);
    free(names);
}

int names_fold(struct names *names, const struct gossip *gossip, enum folding folding)
{
    size_t shown = folding == FOLD_ALL ? 0 : FORMER_SHOWN_MAX;
    size_t count = 0;

    free(names->is_former);
    names->folds = false;
    names->is_former = host_former_authors(gossip);
    if (!names->is_former)
        return GOSSIP_ERR_NOMEM;
    for (size_t i = 0; i < names->count; i++)
        count += names->is_former[i] && gossip_vclock_get(gossip_clock(gossip), (uint32_t)i) > 0;
    names->folds = folding != FOLD_NONE && (count > shown || shown == 0);
    return GOSSIP_OK;
}

bool names_is_former(const struct names *names, uint32_t author)
{
    return names->is_former && author < names->count && names->is_former[author];
}

bool names_is_folded(const struct names *names, uint32_t author)
{
    return names->folds && names_is_former(names, author);
}

static bool is_first_epoch(void *context, uint32_t author)
{
    return author_is_first_epoch(context, author);
}

int names_of(const struct gossip *gossip, struct names **ret_names)
{
    size_t count = gossip_author_count(gossip);
    struct gossip_author *authors = calloc(count ? count : 1, sizeof(*authors));
    int error = authors ? GOSSIP_OK : GOSSIP_ERR_NOMEM;

    for (size_t i = 0; i < count && error == GOSSIP_OK; i++) {
        error = gossip_author(gossip, (uint32_t)i, &authors[i]);
        authors[i].cut = author_has_ended(gossip, (uint32_t)i);
    }
    if (error == GOSSIP_OK)
        error = names_create(authors, count, is_first_epoch, (void *)(uintptr_t)gossip, ret_names);
    free(authors);
    return error;
}

void names_show_all(struct names *names)
{
    for (size_t i = 0; i < names->count; i++) {
        struct name *name = &names->entries[i];
        char shown[sizeof(name->shown)] =
            ""; /* Without optimisation gcc sees an overlap in name. */

        snprintf(shown, sizeof(shown), "%s%s%s", name->base, *name->base ? "#" : "?", name->digits);
        memcpy(name->shown, shown, sizeof(shown));
    }
    rank_names(names);
}

size_t names_count(const struct names *names)
{
    return names->count;
}

const char *names_get(const struct names *names, uint32_t author)
{
    assert(author < names->count);
    return names->entries[author].shown;
}

void names_add_dot(const struct names *names, struct gossip_dot dot, struct text *ret_text)
{
    text_add(ret_text, names_get(names, dot.author));
    text_add_char(ret_text, ':');
    text_add_number(ret_text, dot.seq);
}

size_t names_rank(const struct names *names, uint32_t author)
{
    assert(author < names->count);
    return names->entries[author].rank;
}

int names_write(void *context, uint32_t author, char *name, size_t size)
{
    const struct names *names = context;
    const char *shown;

    if (author >= names->count)
        return GOSSIP_ERR_NOT_FOUND;
    shown = names->entries[author].shown;
    if (strlen(shown) >= size)
        return GOSSIP_ERR_LIMIT;
    strcpy(name, shown);
    return (int)strlen(shown);
}

/* The parts of a name that the user wrote. */
struct wanted {
    const char *base;
    size_t base_size;
    const char *digits;
    size_t digits_size; /* 0: only the base. */
};

static bool read_name(const char *text, size_t size, struct wanted *ret_wanted,
                      struct text *ret_explanation)
{
    const char *mark = memchr(text, '#', size);
    struct wanted wanted = {.base = text, .base_size = size, .digits = text};

    if (size > 0 && text[0] == '?') {
        wanted.base_size = 0;
        wanted.digits = text + 1;
        wanted.digits_size = size - 1;
    } else if (mark) {
        wanted.base_size = (size_t)(mark - text);
        wanted.digits = mark + 1;
        wanted.digits_size = size - wanted.base_size - 1;
    }
    *ret_wanted = wanted;
    if (size > 0 && (wanted.base_size > 0 || wanted.digits_size > 0) &&
        (!mark || wanted.digits_size > 0))
        return true;
    text_add(ret_explanation, "a name is missing");
    return false;
}

static bool fits(const struct name *name, const struct wanted *wanted)
{
    return strlen(name->base) == wanted->base_size &&
           memcmp(name->base, wanted->base, wanted->base_size) == 0 &&
           wanted->digits_size <= strlen(name->digits) &&
           memcmp(name->digits, wanted->digits, wanted->digits_size) == 0;
}

static int explain_none(const char *text, size_t size, struct text *ret_explanation)
{
    text_add(ret_explanation, "no author is called ");
    text_add_escaped(ret_explanation, text, size, TEXT_ESCAPE_ASCII);
    text_add(ret_explanation, " here");
    return GOSSIP_ERR_NOT_FOUND;
}

static int explain_several(const struct names *names, const char *text, size_t size,
                           const struct wanted *wanted, size_t count, struct text *ret_explanation)
{
    size_t told = 0;

    text_print(ret_explanation, "%zu authors are called ", count);
    text_add_escaped(ret_explanation, text, size, TEXT_ESCAPE_ASCII);
    text_add(ret_explanation, ", say which:");
    for (size_t i = 0; i < names->count && told < CANDIDATES_MAX; i++) {
        const struct name *name = &names->entries[i];

        if (fits(name, wanted))
            text_print(ret_explanation, "%s %s%c%.*s", told++ ? "," : "", name->base,
                       *name->base ? '#' : '?', name->told, name->digits);
    }
    return GOSSIP_ERR_INVALID;
}

int names_find_node(const struct names *names, const char *text, size_t size, uint32_t *ret_authors,
                    size_t *ret_count, struct text *ret_explanation)
{
    struct name_sharers sharers = {};
    struct wanted wanted;
    size_t count = 0;

    if (!read_name(text, size, &wanted, ret_explanation))
        return GOSSIP_ERR_INVALID;
    for (size_t i = 0; i < names->count; i++) {
        const struct name *name = &names->entries[i];

        if (!fits(name, &wanted))
            continue;
        name_sharers_add(&sharers, name->key, name->is_plain, name->is_cut);
        ret_authors[count++] = name->author;
    }
    if (count == 0)
        return explain_none(text, size, ret_explanation);
    if (count > 1 && (sharers.has_keys || wanted.digits_size > 0))
        return explain_several(names, text, size, &wanted, count, ret_explanation);
    *ret_count = count;
    return GOSSIP_OK;
}

int names_find(const struct names *names, const char *text, size_t size, uint32_t *ret_author,
               struct text *ret_explanation)
{
    const struct name *found = nullptr;
    struct wanted wanted;
    size_t count = 0;

    if (!read_name(text, size, &wanted, ret_explanation))
        return GOSSIP_ERR_INVALID;
    for (size_t i = 0; i < names->count; i++) {
        const struct name *name = &names->entries[i];

        if (!fits(name, &wanted))
            continue;
        if (name->is_plain && wanted.digits_size == 0) {
            *ret_author = name->author;
            return GOSSIP_OK;
        }
        found = name;
        count++;
    }
    if (count == 0)
        return explain_none(text, size, ret_explanation);
    if (count > 1)
        return explain_several(names, text, size, &wanted, count, ret_explanation);
    *ret_author = found->author;
    return GOSSIP_OK;
}

/* Reads a decimal number from 1 to GOSSIP_COUNTER_MAX, without sign or leading zeros. */
static bool read_seq(const char *text, uint64_t *ret_seq)
{
    uint64_t seq = 0;

    if (*text < '1' || *text > '9')
        return false;
    for (; *text; text++) {
        if (*text < '0' || *text > '9' || seq > GOSSIP_COUNTER_MAX / 10)
            return false;
        seq = seq * 10 + (uint64_t)(*text - '0');
    }
    if (seq > GOSSIP_COUNTER_MAX)
        return false;
    *ret_seq = seq;
    return true;
}

int names_read_dot(const struct names *names, const char *text, struct gossip_dot *ret_dot,
                   struct text *ret_explanation)
{
    const char *colon = strrchr(text, ':');
    struct gossip_dot dot;
    int error;

    if (!colon || colon == text || !read_seq(colon + 1, &dot.seq)) {
        text_add(ret_explanation, "\"");
        text_add_escaped(ret_explanation, text, strlen(text), TEXT_ESCAPE_ASCII);
        text_add(ret_explanation, "\" is not the name of an event, which looks like n1:3");
        return GOSSIP_ERR_INVALID;
    }
    error = names_find(names, text, (size_t)(colon - text), &dot.author, ret_explanation);
    if (error < 0)
        return error;
    *ret_dot = dot;
    return GOSSIP_OK;
}

int names_refresh(struct names_cache *cache, const struct gossip *gossip)
{
    size_t authors = gossip_author_count(gossip);
    size_t records = gossip_signed_count(gossip);
    uint64_t revision = host_names_revision(gossip);
    struct names *names;
    int error;

    if (cache->names && cache->authors == authors && cache->records == records &&
        cache->revision == revision)
        return GOSSIP_OK;
    error = names_of(gossip, &names);
    if (error < 0)
        return error;
    if (cache->shows_all)
        names_show_all(names);
    names_destroy(cache->names);
    *cache =
        (struct names_cache){names, cache->shows_all, authors, records, revision, cache->folding};
    return names_fold(names, gossip, cache->folding);
}
