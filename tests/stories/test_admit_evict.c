/*
 * Who may admit, evict, remove and renew. Each case tests one condition.
 */
#include "gossip/format/eviction.h"
#include "gossip/library/admin/evict.h"
#include "gossip/library/admin/member_expiry.h"
#include "gossip/library/admin/own_records.h"
#include "gossip/library/lifecycle.h"
#include "gossip/members/members.h"
#include "gossip/reader.h"
#include "gossip/renewal.h"
#include "tests/stories/guests.h"
#include "tests/support/by_hand.h"

static struct gossip_cluster *make_foreign(struct gossip *gossip)
{
    struct gossip_cluster *foreign;

    assert_int_equal(gossip_cluster_create(gossip->options.time, &foreign), GOSSIP_OK);
    return foreign;
}

static int allowed_if(bool may)
{
    return may ? GOSSIP_OK : GOSSIP_ERR_PERMISSION;
}

STORY(each_right_allows_only_its_own, .stores = IN_MEMORY, .seed = 1)
{
    static const struct {
        uint32_t rights;
        bool has_issuer;
        bool admits;
        bool evicts;
        bool removes_guests;
    } rows[] = {
        {},
        {GOSSIP_RIGHT_ADMIT, .admits = true},
        {GOSSIP_RIGHT_EVICT, .evicts = true, .removes_guests = true},
        {GOSSIP_RIGHT_REMOVE, .removes_guests = true},
        {RIGHT_ONLY_EXPIRING},
        {GOSSIP_RIGHT_ADMIT | GOSSIP_RIGHT_EVICT, .has_issuer = true},
        {GOSSIP_RIGHT_REMOVE, .has_issuer = true},
    };
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    const uint8_t *guest = add_member(world, 1, GUEST)->certificate.key;

    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        set_rights(world, rows[i].rights, rows[i].has_issuer);
        assert_int_equal(admit_check(gossip, nullptr, 0), allowed_if(rows[i].admits));
        assert_int_equal(admit_check(gossip, nullptr, GUEST), allowed_if(rows[i].admits));
        for (unsigned right = 1; right <= RIGHTS_MASK; right *= 2)
            assert_int_equal(admit_check(gossip, nullptr, right), GOSSIP_ERR_PERMISSION);
        assert_int_equal(evict_check(gossip, guest, nullptr), allowed_if(rows[i].evicts));
        assert_int_equal(remove_check(gossip, key_of(world, 1), nullptr),
                         allowed_if(rows[i].evicts));
        assert_int_equal(remove_check(gossip, guest, nullptr), allowed_if(rows[i].removes_guests));
        assert_int_equal(remove_check(gossip, nullptr, nullptr),
                         allowed_if(rows[i].removes_guests));
        assert_int_equal(gossip_alarms_dismiss(gossip, nullptr), rows[i].evicts);
    }
    story_end(story);
}

static void require_all_refused(struct world *world, const struct gossip_cluster *cluster,
                                int error)
{
    struct gossip *gossip = world_gossip(world, 0);
    size_t records = gossip_signed_count(gossip);

    assert_int_equal(gossip_evict(gossip, key_of(world, 1), cluster), error);
    assert_int_equal(gossip_remove(gossip, key_of(world, 1), 1, cluster), error);
    assert_int_equal(
        gossip_admit(gossip, gossip->node->lasting.start.refused.items[0].key, cluster), error);
    assert_int_equal(gossip_signed_count(gossip), records);
}

STORY(refused_calls_sign_nothing, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    struct gossip_cluster *foreign = make_foreign(gossip);

    gossip->node->lasting.start.refused = (struct strangers){{{.key = {1}, .name = "s"}}, 1};
    require_all_refused(world, nullptr, GOSSIP_ERR_PERMISSION);
    set_rights(world, GOSSIP_RIGHT_ADMIT | GOSSIP_RIGHT_EVICT, false);
    require_all_refused(world, foreign, GOSSIP_ERR_FOREIGN);
    gossip->node->standing.end = &some_end;
    require_all_refused(world, nullptr, GOSSIP_ERR_EVICTED);
    gossip->node->standing.end = nullptr;
    gossip->node->has_left = true;
    require_all_refused(world, nullptr, GOSSIP_ERR_LEFT);
    require_all_refused(world, world_cluster(world), GOSSIP_ERR_LEFT);
    gossip->node->has_left = false;
    gossip->read_only = true;
    require_all_refused(world, nullptr, GOSSIP_ERR_FULL);
    assert_int_equal(gossip_alarms_dismiss(gossip, nullptr), GOSSIP_ERR_FULL);
    gossip->node->space.has_reserve = true;
    assert_int_equal(evict_check(gossip, key_of(world, 1), nullptr), GOSSIP_OK);
    gossip->failed = GOSSIP_ERR_IO;
    require_all_refused(world, nullptr, GOSSIP_ERR_IO);
    gossip_cluster_destroy(foreign);
    story_end(story);
}

/* It has no events, so its eviction would take all of the member's back. */
STORY(observer_only_removes, .stores = ON_SQLITE, .seed = 1)
{
    struct world *world = begin_with(story, 2, (struct world_options){.observers = 1});
    struct gossip *gossip = pause_all(world);
    struct gossip_reader *reader;

    assert_int_equal(gossip_evict(gossip, key_of(world, 1), world_cluster(world)),
                     GOSSIP_ERR_OBSERVER);
    assert_int_equal(gossip_remove(gossip, key_of(world, 1), 1, world_cluster(world)), GOSSIP_OK);
    assert_int_equal(gossip_reader_open(gossip, nullptr, &reader), GOSSIP_ERR_OBSERVER);
    story_end(story);
}

STORY(removal_takes_all_or_none, .stores = IN_MEMORY, .seed = 1)
{
    constexpr int GUESTS = GOSSIP_EVICTION_EPOCHS_MAX + 2;
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    uint8_t keys[GUESTS + 1][GOSSIP_KEY_SIZE] = {{}};
    size_t records;

    for (unsigned i = 1; i <= GUESTS; i++)
        memcpy(keys[i], add_member(world, (uint8_t)i, GUEST)->certificate.key, GOSSIP_KEY_SIZE);
    records = gossip_signed_count(gossip);
    set_rights(world, GOSSIP_RIGHT_REMOVE, false);
    assert_int_equal(gossip_remove(gossip, keys[1], 0, nullptr), GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_remove(gossip, keys[0], 2, nullptr), GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(gossip_evict(gossip, keys[0], world_cluster(world)), GOSSIP_ERR_NOT_FOUND);
    memcpy(keys[0], key_of(world, 1), GOSSIP_KEY_SIZE);
    assert_int_equal(gossip_remove(gossip, keys[0], 2, nullptr), GOSSIP_ERR_PERMISSION);
    memcpy(keys[0], keys[1], GOSSIP_KEY_SIZE);
    memcpy(keys[1], key_of(world, 1), GOSSIP_KEY_SIZE);
    assert_int_equal(gossip_remove(gossip, keys[0], 2, nullptr), GOSSIP_ERR_PERMISSION);
    assert_int_equal(gossip_signed_count(gossip), records);

    assert_int_equal(gossip_remove(gossip, keys[2], GUESTS - 1, world_cluster(world)), GOSSIP_OK);
    assert_true(gossip->is_batch_urgent);
    assert_false(gossip->node->records.evictions[0]->is_fresh);
    assert_int_equal(gossip_signed_count(gossip), records + 2);
    for (size_t i = 0; i <= GUESTS; i++)
        assert_int_equal(gossip_standing(gossip, keys[i]),
                         i >= 2 ? GOSSIP_STANDING_EVICTED : GOSSIP_STANDING_MEMBER);
    assert_int_equal(gossip_remove(gossip, keys[3], 2, nullptr), GOSSIP_ERR_EXISTS);
    assert_int_equal(gossip_signed_count(gossip), records + 2);
    story_end(story);
}

STORY(unsaved_removal_is_an_error, .stores = ON_SQLITE, .seed = 1)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);

    assert_int_equal(gossip_remove(gossip, key_of(world, 1), 1, world_cluster(world)), GOSSIP_OK);
    world_fail_saves(world, 0, GOSSIP_ERR_FULL);
    assert_int_equal(host_save(gossip), GOSSIP_ERR_FULL);
    assert_false(is_out(gossip, key_of(world, 1)));
    story_end(story);
}

STORY(only_the_named_stranger_is_admitted, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin(story, 1);
    struct gossip *gossip = pause_all(world);
    const struct stranger *refused = gossip->node->lasting.start.refused.items;
    struct gossip_stranger shown = {.size = sizeof(shown)};
    uint8_t key[GOSSIP_KEY_SIZE] = {1};

    gossip->node->lasting.start.refused = (struct strangers){
        {{.key = {1, [31] = 1}, .name = "a"}, {.key = {1, [31] = 2}, .name = "b", .expiry = GUEST}},
        2};
    assert_int_equal(gossip_stranger_get(gossip, 1, nullptr), GOSSIP_OK);
    assert_int_equal(gossip_admit(gossip, key, world_cluster(world)), GOSSIP_ERR_NOT_FOUND);
    key[31] = 2;
    assert_int_equal(gossip_admit(gossip, key, world_cluster(world)), GOSSIP_OK);
    assert_int_equal(peer_with(gossip, key)->certificate.rights, GUEST);
    assert_true(is_out(gossip, refused[0].key));
    assert_int_equal(gossip_stranger_get(gossip, 1, &shown), GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(gossip_remove(gossip, key, 1, world_cluster(world)), GOSSIP_OK);
    assert_int_equal(gossip_admit(gossip, key, world_cluster(world)), GOSSIP_ERR_NOT_FOUND);
    story_end(story);
}

static void dismiss_alarms(struct story *story, bool has_key)
{
    constexpr int ALARMS = GOSSIP_EVICTION_EPOCHS_MAX + 2;
    struct world *world = begin(story, 1);
    struct gossip *gossip = pause_all(world);
    struct gossip_cluster *foreign = make_foreign(gossip);
    struct gossip_identity *thief = make_key(gossip, 2);
    struct signer signer = identity_signer(thief);
    struct eviction removal;
    struct grant grant;
    size_t records;

    admit_grant(gossip, world_cluster(world), thief->key, "thief", GOSSIP_RIGHT_EVICT,
                &(struct write_limit){}, &grant);
    assert_int_equal(admit_take(gossip, world_cluster(world), &grant), GOSSIP_OK);

    assert_int_equal(gossip_evict(gossip, thief->key, world_cluster(world)), GOSSIP_OK);
    assert_int_equal(host_save(gossip), GOSSIP_OK);
    for (unsigned i = 0; i < ALARMS; i++) {
        eviction_make_removal(gossip->node->crypto, &signer,
                              (uint8_t[GOSSIP_KEY_SIZE]){(uint8_t)i, 1}, 1, &removal);
        assert_int_equal(own_records_take(gossip, removal.bytes, removal.size), GOSSIP_OK);
    }
    assert_int_equal(host_save(gossip), GOSSIP_OK);
    records = gossip_signed_count(gossip);
    assert_int_equal(gossip_alarms_dismiss(gossip, foreign), GOSSIP_ERR_FOREIGN);
    assert_int_equal(gossip->node->revocations.alarms, ALARMS);
    assert_int_equal(gossip_alarms_dismiss(gossip, has_key ? world_cluster(world) : nullptr),
                     has_key);
    assert_int_equal(gossip->node->revocations.alarms, 0);
    assert_int_equal(gossip_signed_count(gossip), records + (has_key ? 2 : 0));
    gossip_cluster_destroy(foreign);
    gossip_identity_destroy(thief);
    story_end(story);
}

STORY(alarms_end_everywhere_only_with_the_right, .stores = IN_MEMORY, .seed = 1)
{
    dismiss_alarms(story, false);
    dismiss_alarms(story, true);
}

/* A member that may admit writes rights into a certificate. They mean nothing there. */
STORY(renewal_gives_no_right, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin_with(story, 1, (struct world_options){.crypto = WORLD_SODIUM});
    struct gossip *gossip = pause_all(world);
    struct gossip_identity *issuer = make_key(gossip, 1);
    struct gossip_identity *guest = make_key(gossip, 2);
    struct signer signer = identity_signer(issuer);
    struct certificate certificate;
    struct gossip_cluster *next;

    add_member(world, 1, GOSSIP_RIGHT_ADMIT);
    certificate_make(gossip->node->crypto, &signer, guest->key, "g",
                     GUEST | GOSSIP_RIGHT_ADMIT | GOSSIP_RIGHT_EVICT, &certificate);
    assert_int_equal(own_records_take(gossip, certificate.bytes, certificate.size), GOSSIP_OK);
    assert_int_equal(gossip_cluster_create_next(world_cluster(world), gossip->options.time, &next),
                     GOSSIP_OK);
    assert_int_equal(gossip_renew_cluster(gossip, next, true), GOSSIP_OK);
    assert_true(members_issuer(gossip->node, guest->key, UINT32_MAX, &certificate));
    assert_int_equal(certificate.rights, GUEST);
    assert_false(records_find(&gossip->node->records, next->renewal.id)->is_fresh);
    gossip_cluster_destroy(next);
    gossip_identity_destroy(issuer);
    gossip_identity_destroy(guest);
    story_end(story);
}

STORY(eviction_spares_all_whom_the_member_has_admitted, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin_with(story, 1, (struct world_options){.expiry_s = EXPIRY_S});
    struct gossip *gossip = pause_all(world);
    struct gossip_identity *issuer = make_key(gossip, 1);
    struct signer signer = identity_signer(issuer);
    struct certificate admitted[3];

    add_member(world, 1, GOSSIP_RIGHT_ADMIT);
    for (size_t i = 0; i < COUNT_OF(admitted); i++) {
        certificate_make(gossip->node->crypto, &signer, (uint8_t[GOSSIP_KEY_SIZE]){(uint8_t)i, 1},
                         "g", 0, &admitted[i]);
        assert_int_equal(own_records_take(gossip, admitted[i].bytes, admitted[i].size), GOSSIP_OK);
    }
    assert_int_equal(gossip_evict(gossip, issuer->key, world_cluster(world)), GOSSIP_OK);
    for (size_t i = 0; i < COUNT_OF(admitted); i++)
        assert_false(is_out(gossip, admitted[i].key));
    assert_int_equal(gossip_evict(gossip, issuer->key, nullptr), GOSSIP_ERR_EXISTS);
    gossip_identity_destroy(issuer);
    story_end(story);
}

STORY(renewed_key_works_where_it_is_new, .stores = IN_MEMORY, .seed = 1)
{
    for (unsigned evicts = 0; evicts < 2; evicts++) {
        struct world *world = begin_with(story, 2, (struct world_options){.crypto = WORLD_SODIUM});
        struct gossip *gossip = pause_all(world);
        struct gossip_cluster *next;

        assert_int_equal(
            gossip_cluster_create_next(world_cluster(world), gossip->options.time, &next),
            GOSSIP_OK);
        assert_int_equal(evicts ? gossip_evict(gossip, key_of(world, 1), next)
                                : gossip_remove(gossip, key_of(world, 1), 1, next),
                         GOSSIP_OK);
        assert_true(is_out(gossip, key_of(world, 1)));
        gossip_cluster_destroy(next);
        story_end(story);
    }
}

int main(void)
{
    return STORIES_RUN();
}
