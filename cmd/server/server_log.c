#include "cmd/server/server_log.h"

#include <stdio.h>
#include <unistd.h>

#include "cmd/server/answers/plain.h"
#include "cmd/server/http/listener.h"
#include "cmd/server/node/health/names.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/library/lifecycle.h"
#include "gossip/library/notices.h"

/* As a URL, which terminals let people click. */
static void log_page(struct gossip_server *server)
{
    char address[GOSSIP_ADDRESS_TEXT_MAX];
    char url[GOSSIP_ADDRESS_TEXT_MAX + sizeof("http:///")];

    gossip_address_to_text(&server->page.address, address);
    snprintf(url, sizeof(url), "http://%s/", address);
    log_add(server->log, FIELD_PAGE, url);
}

static void log_ready(struct gossip_server *server)
{
    struct gossip_stats stats;
    struct names *names;
    struct text clock = {};

    gossip_stats(server->gossip, &stats);
    log_begin(server->log, MESSAGE_READY);
    log_add(server->log, FIELD_NODE, gossip_identity_name(server->identity));
    log_add_address(server->log, FIELD_ADDRESS, &server->bound);
    log_add_number(server->log, FIELD_BOOT, stats.boot);
    if (names_of(server->gossip, &names) == GOSSIP_OK) {
        clock.failed = names_fold(names, server->gossip, FOLD_MANY) < 0;
        plain_clock(names, gossip_clock(server->gossip), &clock);
        if (!clock.failed)
            log_add(server->log, FIELD_CLOCK, clock.data);
        text_clear(&clock);
        names_destroy(names);
    }
    if (server->probes.server)
        log_add_address(server->log, FIELD_HTTP, &server->probes.address);
    if (server->page.server)
        log_page(server);
    if (server->tokens)
        log_add_address(server->log, FIELD_API, &server->api_address);
    log_add(server->log, FIELD_DIR, server->directory.path);
    log_add_number(server->log, FIELD_PID, (uint64_t)getpid());
    log_add(server->log, FIELD_VERSION, gossip_version());
    if (stats.boot == 1 && server->options.node.store_max == 0)
        log_add(server->log, FIELD_NEXT,
                "the store has no limit, and can fill the disk; --store-max 30% sets one");
    log_end(server->log);
}

/* Warns about --allow-faults, so that nobody has to wonder why the node loses datagrams. */
static void log_faults(struct gossip_server *server)
{
    if (!server->options.allow_faults)
        return;
    log_begin(server->log, MESSAGE_FAULTS_ALLOWED);
    log_add(server->log, FIELD_NEXT,
            "for experiments only: whoever can use the socket can make this node lose, delay and "
            "duplicate datagrams; start any other node without --allow-faults");
    log_add_number(server->log, FIELD_COUNT, server->fault_count);
    log_end(server->log);
}

static void log_advertised(struct gossip_server *server)
{
    if (!server_advertises_any(server))
        return;
    log_begin(server->log, MESSAGE_ADVERTISE_IGNORED);
    log_add_address(server->log, FIELD_ADDRESS, &server->advertised);
    log_add(server->log, FIELD_NEXT,
            "this names no machine: give --advertise the address at which others reach this node");
    log_end(server->log);
}

static void log_groups(struct gossip_server *server)
{
    for (size_t i = API_WRITER; i <= API_READER; i++) {
        if (!server->doors[i].http || listener_admits_group(&server->doors[i].directory))
            continue;
        log_begin(server->log, MESSAGE_GROUP_LOCKED_OUT);
        log_add(server->log, FIELD_DIR, server->doors[i].directory.path);
        log_add(server->log, FIELD_NEXT,
                "open the directory to its group and give it the setgid bit (chmod g+rxs, as "
                "root), and start the node again");
        log_end(server->log);
    }
}

void server_log_start(struct gossip_server *server)
{
    log_ready(server);
    log_faults(server);
    log_advertised(server);
    log_groups(server);
}

void server_log_notices(struct gossip_server *server)
{
    struct gossip_notice notice;
    struct names *names;

    while (host_notice_pop(server->gossip, &notice) == 1) {
        bool named = notice.dot.seq != 0 && names_of(server->gossip, &names) == GOSSIP_OK;
        const char *name = "?";

        /* After a fatal error the names cannot be read, but we know the node's own name. */
        if (named && notice.dot.author < names_count(names))
            name = names_get(names, notice.dot.author);
        else if (notice.dot.author == gossip_self(server->gossip))
            name = gossip_identity_name(server->identity);
        if (member_tells_of_stop(server->gossip, &notice))
            log_stop_of_peer(server->log, &notice);
        else
            log_notice(server->log, &notice, name,
                       notice.kind == GOSSIP_NOTICE_DISK_FULL
                           ? host_store_explanation(server->gossip)
                           : host_notice_text(server->gossip));
        if (named)
            names_destroy(names);
    }
    log_settle(server->log);
}

void server_log_failure(struct gossip_server *server, int error, const char *next)
{
    log_begin(server->log, MESSAGE_FAILED);
    log_add(server->log, FIELD_REASON, gossip_strerror(error));
    /* CLONED is no failure of the store, so its last message would mislead. */
    if (error != GOSSIP_ERR_CLONED)
        log_add(server->log, FIELD_STORE, server->store->ops->explain(server->store));
    log_add(server->log, FIELD_NEXT, next);
    log_end(server->log);
}
