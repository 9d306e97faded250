#include "gossip/floors/arrivals.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/values/blobs.h"

constexpr int SAMPLES_PER_KEEP = 32;
constexpr int HOUR_MS = 3600000;

static const struct blob_key arrivals_key = {SPACE_ARRIVALS, (const uint8_t *)"arrivals", 8};

/* Loads the saved samples. If there are none, events from before this run count as having arrived
 * long ago, so their stamps alone decide. */
static int load(struct gossip_node *node, struct arrivals *arrivals, uint64_t started_at)
{
    struct writer blob = {};
    int found = blob_get(node->floor.table, arrivals_key, &blob);
    struct reader reader = {blob.data, blob.size, 0, false};

    arrivals->samples[0].delivery = started_at;
    for (size_t i = 0; i < ARRIVALS_MAX && reader.offset + 16 <= reader.size; i++) {
        arrivals->samples[i].delivery = read_fixed(&reader, 8);
        arrivals->samples[i].wall_ms = arrivals->looked_wall_ms = read_fixed(&reader, 8);
        arrivals->count++;
    }
    free(blob.data);
    arrivals->count += found == 0;
    arrivals->looked_ms = node->now_ms;
    return found;
}

/* Saves the samples. A full disk is no error: they then stay in memory only. */
[[nodiscard]] static int save(struct gossip_node *node, const struct arrivals *arrivals)
{
    uint8_t bytes[ARRIVALS_MAX * 16];
    struct writer blob = {bytes, sizeof(bytes), 0, false};
    struct table_changes changes = {};
    int error;

    for (size_t i = 0; i < arrivals->count; i++) {
        write_fixed(&blob, arrivals->samples[i].delivery, 8);
        write_fixed(&blob, arrivals->samples[i].wall_ms, 8);
    }
    error = blob_put(&changes, arrivals_key, &blob, 0);
    if (error >= 0 && !node->space.is_read_only)
        error = node->floor.table->ops->save(node->floor.table, changes.entries, changes.count);
    table_changes_clear(&changes);
    return error == GOSSIP_ERR_FULL ? GOSSIP_OK : error;
}

/* If the wall clock has advanced much more than our running time, either the node was down or the
 * clock is wrong. So pruning by age pauses, to give time to correct the clock. */
static void notice_jump(const struct gossip_node *node, struct arrivals *arrivals, uint64_t keep_ms,
                        uint64_t wall_ms)
{
    uint64_t expected_ms = arrivals->looked_wall_ms + (node->now_ms - arrivals->looked_ms);

    if (arrivals->looked_wall_ms != 0 && wall_ms > expected_ms + HOUR_MS + keep_ms / 2) {
        arrivals->jumped_ms = wall_ms - expected_ms;
        arrivals->halt_ms =
            node->now_ms +
            (keep_ms / SAMPLES_PER_KEEP < HOUR_MS ? keep_ms / SAMPLES_PER_KEEP : HOUR_MS);
    }
    arrivals->looked_ms = node->now_ms;
    arrivals->looked_wall_ms = wall_ms;
}

int arrivals_look(struct gossip_node *node, struct arrivals *arrivals, uint64_t keep_ms,
                  uint64_t wall_ms, uint64_t started_at, uint64_t *ret_delivery)
{
    int error = arrivals->count == 0 ? load(node, arrivals, started_at) : GOSSIP_OK;
    size_t last = arrivals->count - 1;

    *ret_delivery = 0;
    if (error < 0 || arrivals->count == 0)
        return error < 0 ? error : GOSSIP_ERR_DAMAGED;
    notice_jump(node, arrivals, keep_ms, wall_ms);
    if (arrivals->halt_ms > node->now_ms)
        return GOSSIP_OK;
    for (size_t i = 0; i < arrivals->count; i++) {
        if (arrivals->samples[i].wall_ms > wall_ms) /* The clock was set back. */
            arrivals->samples[i].wall_ms = wall_ms;
        if (arrivals->samples[i].wall_ms + keep_ms <= wall_ms)
            *ret_delivery = arrivals->samples[i].delivery;
    }
    if (wall_ms - arrivals->samples[last].wall_ms <
        (arrivals->samples[last].delivery == node->delivery ? HOUR_MS : 1) +
            keep_ms / SAMPLES_PER_KEEP)
        return GOSSIP_OK;
    if (arrivals->count == ARRIVALS_MAX)
        memmove(arrivals->samples, arrivals->samples + 1,
                --arrivals->count * sizeof(arrivals->samples[0]));
    arrivals->samples[arrivals->count].delivery = node->delivery;
    arrivals->samples[arrivals->count++].wall_ms = wall_ms;
    return save(node, arrivals);
}
