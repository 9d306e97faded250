#include "gossip/library/disk/lost_files.h"

#include "gossip/base/least.h"
#include "gossip/library/disk/read_only.h"
#include "gossip/library/handle.h"
#include "gossip/library/writes/queue.h"

constexpr int LOOK_MS = 250;
constexpr int PAUSE_LEAST_MS = 1000;
constexpr int PAUSE_MOST_MS = 16000;

int lost_files_work(struct gossip *gossip)
{
    struct lost_files *lost = &gossip->lost_files;
    bool looks = handle_now_ms(gossip) >= lost->look_ms;
    enum store_files state = builtin_store_files(gossip->options.store, looks);
    bool is_news = state != lost->known;

    lost->known = state;
    if (state > STORE_FILES_STRANDED)
        return GOSSIP_ERR_IO;
    if (state == STORE_FILES_MOVED && is_news)
        notice_push_kind(gossip, GOSSIP_NOTICE_DIRECTORY_GONE);
    if (state == STORE_FILES_STRANDED && (looks || is_news))
        lost->pause_ms = is_news ? PAUSE_LEAST_MS : least(2 * lost->pause_ms, PAUSE_MOST_MS);
    if (looks || is_news)
        lost->look_ms =
            handle_now_ms(gossip) + (state == STORE_FILES_STRANDED ? lost->pause_ms : LOOK_MS);
    if (state != STORE_FILES_STRANDED || !is_news)
        return GOSSIP_OK;
    /* The commit that has found the loss is in the open files, so the core must be made again. */
    read_only_tell(gossip, true);
    return read_only_begin(gossip, false);
}

uint64_t lost_files_deadline_ms(const struct gossip *gossip)
{
    return gossip->lost_files.known == STORE_FILES_STRANDED ? gossip->lost_files.look_ms
                                                            : UINT64_MAX;
}

bool lost_files_refuse_writes(const struct gossip *gossip)
{
    const struct peers *peers = &gossip->node->peers;

    for (size_t i = 0; i < peers->met_count; i++)
        if (peer_is_there(peers->items[peers->met[i]]))
            return false;
    return builtin_store_is_removed(gossip->options.store);
}

void lost_files_guard(struct gossip *gossip)
{
    if (gossip->next != nullptr && lost_files_refuse_writes(gossip) &&
        queue_refuse_waiting(gossip, GOSSIP_ERR_FULL))
        gossip->lost_files.has_refused = true;
}
