/*
 * The state of a campaign, for the files that carry it out and judge it.
 */
#ifndef TESTS_CAMPAIGN_STATE_H
#define TESTS_CAMPAIGN_STATE_H

#include "cmd/lab/sim/checker/checker_state.h"
#include "cmd/lab/sim/world/world_state.h"
#include "tests/campaign/campaign.h"

constexpr int SECOND_MS = 1000;

struct campaign_node {
    uint64_t starts;     /* Of the checker's record, when its process first ran, */
    uint64_t started_ms; /* and when that was. */
    uint64_t steady_ms;  /* Since then it has run, and no fault has met it. */
    uint64_t reached_ms; /* Just after a box last had a way to it; 0: none had. */
    struct counts *had;  /* By node: what each had at this one's start. NULL once it is ready. */
    uint64_t judged;     /* Its conditions with a result, as of its last run. */
    bool was_owed;       /* After that run, it was not ready and lacked events of had. */
    uint64_t defaulted;  /* The start at which it was last asked to set a default. */
    uint64_t received;   /* The bytes that had a way to it since the faults ended. */
    uint32_t line_rate;  /* The lower rate of its access link; 0: it has none. */
    uint32_t forwarder;  /* 1 + the peer that forwarded for it after its last run; 0: none. */
    unsigned victim;     /* 1 + the node that a fault of its forwarder has last met; 0: none. */
    bool was_ready;      /* In any process. */
    bool is_complete;    /* Its present store has been ready and in step, on a good disk. */
    bool is_out;         /* It was removed, and that is judged. */
    bool has_expired;    /* No operator has asked for that. */
};

struct campaign {
    const struct plan *plan;
    struct world *world;
    struct splitmix lots; /* For payloads. */
    struct writers *writers;
    struct programs *programs;
    struct campaign_node *nodes;
    struct layout layout;
    struct world_wrongs wrongs;
    uint32_t kinds_met;   /* As bits: the kinds of which a swarm has lost a message. */
    uint32_t *lost_kinds; /* As bits, by sender and receiver; NULL: no link has lost any. */
    uint64_t published;   /* Publications that nodes have accepted. */
    uint64_t published_bytes;
    struct campaign_coverage coverage;
    uint8_t *payload;
    size_t payload_capacity;
    size_t evictions_judged;
    uint64_t steady_ms; /* Since then no link has changed. */
    bool is_calm;       /* The faults have ended, */
    uint64_t calm_ms;   /* at this time, */
    uint64_t calm_sent; /* and nodes have sent each other so many datagrams since. */
    bool is_apart;      /* The nodes do not agree, and the checker excuses that. */
};

/* campaign_operator.c: what people do. operator_set_up() gives a node that has not run its
 * settings, and returns it; UINT_MAX is allowed. */
unsigned operator_set_up(struct campaign *campaign, unsigned node);

/* Writes the settings of a joint plan, with or without a join to the parent, and these lines. */
void operator_configure(struct campaign *campaign, unsigned node, bool joins, const char *more);

/* Adds a node beside parent, and starts it: invited with these rights, or made with the cluster's
 * first key. Returns it, or UINT_MAX. */
unsigned operator_invite(struct campaign *campaign, unsigned parent, unsigned rights);
unsigned operator_add(struct campaign *campaign, unsigned parent);

/* Stops a running member with a good disk, gives it a new key, and starts it. False if that is
 * refused. */
bool operator_renew_node(struct campaign *campaign, unsigned node);

/* Gives each node whose parent is gone another one. Returns whether there was any. */
bool operator_mend_layout(struct campaign *campaign);

/* Repeats the removals and the renewal that a crash or a restore may have undone. */
void operator_repeat(struct campaign *campaign);

/* Takes one kind of step that the status of a node names. Returns whether there was any. */
bool operator_take_step(struct campaign *campaign);

/* Whether two running nodes hold or show different events under a name that counts at both. */
bool operator_sees_fork(struct world *world, unsigned first, unsigned second);

/* The step for the gap `forked`: keeps the side of the first member. */
void operator_choose_side(struct campaign *campaign);

/* campaign_limits.c. Call the first before a node has run; the others are steps of the operator. */
void limits_draw(struct campaign *campaign, unsigned node);
bool limits_evict_liar(struct campaign *campaign, unsigned node);
bool limits_take_floor(struct campaign *campaign, unsigned node);

/* campaign_return.c, I14: the nodes agree and are quiet. */
bool return_is_ready(struct world *world); /* Whether all members are. */
void return_require(struct campaign *campaign);

/* Gives all members of a joint plan new addresses at once. They have only their parent's name,
 * another address of it, or --lan, and must find it again. */
void return_move_all(struct campaign *campaign);

/* campaign_outage.c, I13 and I14: lets a node of a mesh stall and die, or swaps two addresses. */
void outage_require_bounds(struct campaign *campaign);

/* Whether a member knows that node has left. Then the node must know it too. */
bool return_is_known_as_left(struct world *world, unsigned node);
void return_require_told(struct world *world);

/* campaign_lasting.c, I13 and I17. The first leaves one node of a quiet cluster full for ten
 * minutes, and then gives it room. Call the second while nodes stay apart. */
void lasting_fill_node(struct campaign *campaign);
void lasting_require_no_silence(struct campaign *campaign);

/* campaign_access.c. access_aim() returns the node to which an action is done, or UINT_MAX. Call
 * access_observe() after each run of a node. access_end() takes all access links away. */
unsigned access_aim(struct campaign *campaign, const struct action *action);
void access_set(struct campaign *campaign, unsigned node, const struct virtual_access *access);
void access_observe(struct campaign *campaign, unsigned node);
void access_end(struct campaign *campaign);

/* How long the narrowest line takes for a copy of all events for each node; 0 if there is none. */
uint64_t access_extra_ms(const struct campaign *campaign);

/* I17: measures steady writing and a catch-up on a narrow line, in a cluster that agrees. */
void access_require_thrift(struct campaign *campaign);

/* campaign_ready.c, I15: call ready_judge() after each run of a node. */
void ready_judge(struct campaign *campaign, unsigned node);
void ready_clear(struct campaign *campaign, unsigned node);

/* campaign_living.c, I16: call the first after each action, the second after each run of a node,
 * and the third for each event that a node shows. */
void living_note(struct campaign *campaign, const struct action *action);
void living_judge_removals(struct campaign *campaign, unsigned node);
void living_judge_event(void *context, unsigned node, const struct gossip_event *event);

/* A reader at node shows this event. It may leave out an expiry, and must if that removed nothing.
 */
void living_judge_report(struct checker *checker, unsigned node, uint32_t event);
bool living_is_expiry(const struct history_event *event);

/* campaign_traffic.c, I17. traffic_pass() is the world's tap, and also keeps the layout.
 * traffic_require_idle() lets time pass in a cluster that has had time to slow down. */
bool traffic_pass(void *context, unsigned from, unsigned to,
                  const struct gossip_datagram *datagram);
void traffic_require_idle(struct campaign *campaign);

/* For a tap: the enum message_kind of a datagram between two nodes; 0 if it has none. */
unsigned traffic_message_kind(const struct checker *checker, unsigned from, unsigned to,
                              const struct gossip_datagram *datagram);

/* ACTION_LOSE_KINDS. It ends with the faults. */
void traffic_lose_kinds(struct campaign *campaign, unsigned from, unsigned to, uint32_t kinds);

/* Whether neither the layout nor a cut or a split stops datagrams in this direction. */
bool traffic_has_way(const struct campaign *campaign, unsigned from, unsigned to);

#endif
