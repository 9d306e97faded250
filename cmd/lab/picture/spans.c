#include "cmd/lab/picture/spans.h"

#include <stdio.h>
#include <stdlib.h>

#include "cmd/lab/base/allocate.h"

static struct picture_span *find(const struct spans *spans, const struct counts *open, uint32_t key)
{
    uint64_t place = counts_get(open, key);

    return place > 0 ? &spans->picture->spans[place - 1] : nullptr;
}

static void end(struct spans *spans, struct counts *open, uint32_t key)
{
    struct picture_span *span = find(spans, open, key);

    if (!span)
        return;
    span->to_ms = spans->now_ms;
    counts_set(open, key, 0);
}

static void begin(struct spans *spans, struct counts *open, uint32_t key, struct picture_span span)
{
    end(spans, open, key);
    span.from_ms = span.to_ms = spans->now_ms;
    picture_add_span(spans->picture, &span);
    counts_set(open, key, spans->picture->span_count);
}

static void end_all(struct spans *spans, struct counts *open)
{
    for (uint32_t i = 0; i < open->capacity; i++)
        end(spans, open, i);
    counts_clear(open);
}

void spans_halt(struct spans *spans, uint32_t node, enum picture_span_kind kind, const char *why)
{
    char text[32];

    snprintf(text, sizeof(text), "%s", why);
    begin(spans, &spans->halts, node,
          (struct picture_span){.kind = kind, .node = node, .text = text});
}

void spans_run(struct spans *spans, uint32_t node)
{
    end(spans, &spans->halts, node);
}

bool spans_is_down(const struct spans *spans, uint32_t node)
{
    const struct picture_span *span = find(spans, &spans->halts, node);

    return span && span->kind == PICTURE_DOWN;
}

static bool has_sides(const struct spans *spans, const struct counts *sides)
{
    for (uint32_t i = 0; i < spans->picture->node_count; i++) {
        const struct picture_span *span = find(spans, &spans->sides, i);

        if (!span || span->other != counts_get(sides, i))
            return false;
    }
    return true;
}

void spans_partition(struct spans *spans, const struct counts *sides)
{
    if (sides && has_sides(spans, sides))
        return;
    end_all(spans, &spans->sides);
    for (uint32_t i = 0; sides && i < spans->picture->node_count; i++)
        begin(spans, &spans->sides, i,
              (struct picture_span){
                  .kind = PICTURE_SIDE, .node = i, .other = (uint32_t)counts_get(sides, i)});
}

void spans_cut(struct spans *spans, uint32_t from, uint32_t to, bool is_cut)
{
    spans->cuts = room_for(spans->cuts, &spans->cut_capacity, from + 1, sizeof(*spans->cuts));
    if (!is_cut)
        end(spans, &spans->cuts[from], to);
    else if (from != to && !find(spans, &spans->cuts[from], to))
        begin(spans, &spans->cuts[from], to,
              (struct picture_span){.kind = PICTURE_CUT, .node = from, .other = to});
}

/* A node that starts at once has never been down. */
static void drop_prompt_starts(struct picture *picture)
{
    size_t kept = 0;

    for (size_t i = 0; i < picture->span_count; i++) {
        if (picture->spans[i].kind == PICTURE_DOWN && picture->spans[i].to_ms == 0)
            free(picture->spans[i].text);
        else
            picture->spans[kept++] = picture->spans[i];
    }
    picture->span_count = kept;
}

void spans_finish(struct spans *spans)
{
    if (spans->picture->end_ms < spans->now_ms)
        spans->picture->end_ms = spans->now_ms;
    spans->now_ms = spans->picture->end_ms;
    end_all(spans, &spans->halts);
    end_all(spans, &spans->sides);
    for (size_t i = 0; i < spans->cut_capacity; i++)
        end_all(spans, &spans->cuts[i]);
    free(spans->cuts);
    drop_prompt_starts(spans->picture);
}
