/* URLs, the upgrade and the frames of WebSockets. Nothing here connects. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/server/invite/line.h"
#include "cmd/server/websocket/frames.h"
#include "cmd/server/websocket/proxy.h"
#include "cmd/server/websocket/upgrade.h"
#include "gossip/base/crypto.h"
#include "gossip/gossip.h"
#include "transport/address.h"

static void test_urls(void **)
{
    static const char *const good[] = {"wss://hub.example.org/gossip", "ws://10.0.0.1:8080",
                                       "wss://[2001:db8::1]:443/a?b=%20",
                                       "wss://169.254.example.org/"};
    static const char *const bad[] = {"wss://",
                                      "wss://:443/",
                                      "https://hub/",
                                      "wss://ann:pw@hub/",
                                      "wss://hub:0/",
                                      "wss://hub:65536",
                                      "wss://hub:/",
                                      "wss://hub/a b",
                                      "wss://hub/\r\nX: y",
                                      "wss://hub/#x",
                                      "wss://hub\\@x/",
                                      "wss://%31.example/",
                                      "wss://[::1/"};
    struct url url;

    for (size_t i = 0; i < sizeof(good) / sizeof(*good); i++)
        assert_null(url_check_for_invitation(good[i]));
    for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++)
        if (!url_read(bad[i], &url))
            fail_msg("%s is taken", bad[i]);
}

static void test_an_invitation_leads_to_no_link_local_address(void **)
{
    static const char *const urls[] = {"wss://hub.example.org/gossip", "ws://169.254.0.7/",
                                       "ws://169.254.0.7./",           "ws://0xa9fe0007/",
                                       "ws://2851995655:80",           "ws://[fe80::1]/",
                                       "ws://[::ffff:169.254.0.7]/"};
    struct invite_line line = {.addresses = "hub:7001", .inviter = {0x58}};
    struct gossip_address address;

    memset(line.inviter + 1, 0x66, sizeof(line.inviter) - 1); /* The base point of Ed25519. */
    for (size_t i = 0; i < sizeof(urls) / sizeof(*urls); i++) {
        struct invite_line taken;
        struct text text = {};
        const char *fault;

        invite_set_url(&line, urls[i]);
        invite_line_write(&line, &text);
        fault = invite_line_read(text.data, text.size, &taken);
        if (i == 0)
            assert_true(!fault && strcmp(taken.url, urls[0]) == 0);
        else
            assert_true(fault && strstr(fault, "link-local"));
        text_clear(&text);
    }
    /* What a name leads to is checked before a socket is made. */
    assert_int_equal(address_from_text("169.254.0.7:80", &address), GOSSIP_OK);
    assert_true(url_avoids(&address));
    address.ip[13] = 253;
    assert_false(url_avoids(&address));
}

/* The key and its answer are those of RFC 6455, 1.3. */
static void test_upgrade(void **)
{
    char request[UPGRADE_TEXT_SIZE];
    char answer[UPGRADE_TEXT_SIZE];
    char accept[UPGRADE_ACCEPT_SIZE];
    char reason[UPGRADE_TEXT_SIZE];
    struct url url;

    assert_null(url_read("wss://hub", &url));
    upgrade_request(&url, (const uint8_t *)"the sample nonce", request, accept);
    assert_string_equal(accept, "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
    assert_true(upgrade_answer(request, answer));
    assert_true(upgrade_is_granted(answer, accept, reason));
    accept[0] = 'S';
    assert_false(upgrade_is_granted(answer, accept, reason));
    assert_false(upgrade_answer("GET / HTTP/1.0\r\n", answer));
    assert_false(upgrade_is_granted(answer, accept, reason));
    assert_non_null(strstr(reason, "drops the header Upgrade"));
    assert_false(
        upgrade_is_granted("HTTP/1.1 302 secret\r\nLocation: /secret\r\n", accept, reason));
    assert_string_equal(reason, "the server answers with status 302");
}

static void test_frames(void **)
{
    static const struct {
        uint8_t bytes[6];
        size_t size;
        int result;
    } cases[] = {
        {{0x82, 1, 'a'}, 3, 3},
        {{0x82, 2, 'a'}, 3, 0},
        {{0x82, 126, 0x04, 0xb0}, 4, 0},
        {{0x82, 126, 0x04, 0xb1}, 4, -1}, /* Larger than a datagram. */
        {{0x82, 127}, 2, -1},
        {{0x81, 1, 'a'}, 3, -1},           /* Text. */
        {{0xc2, 1, 'a'}, 3, -1},           /* An extension. */
        {{0x80, 1, 'a'}, 3, -1},           /* It continues nothing. */
        {{0x09, 0}, 2, -1},                /* A fragment of a ping. */
        {{0x82, 0x80, 1, 2, 3, 4}, 6, -1}, /* A server's mask. */
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        struct websocket_frame_reader reader = {};
        struct websocket_frame frame;
        uint8_t bytes[6];

        memcpy(bytes, cases[i].bytes, sizeof(bytes));
        assert_int_equal(websocket_frame_read(&reader, bytes, cases[i].size, &frame),
                         cases[i].result);
    }
}

static void test_a_refused_password_is_tried_rarely(void **)
{
    constexpr int QUARTER_MS = 15 * 60000;
    constexpr int QUARTERS = 100;
    struct logins logins = {};
    unsigned refusals = 0;

    for (uint64_t ms = 0; ms < (uint64_t)QUARTERS * QUARTER_MS; ms += 500) {
        if (logins_may_try(&logins, false, 1 + ms)) {
            logins_note_refusal(&logins, true, 1 + ms);
            refusals++;
        }
        assert_in_range(refusals, 1 + ms / QUARTER_MS, 3 + ms / QUARTER_MS);
    }
}

static void test_a_slow_call_holds_others_back_briefly(void **)
{
    struct logins logins = {.trying = 1, .tried_ms = 1000};

    assert_true(logins_must_wait(&logins, 2000));
    assert_false(logins_must_wait(&logins, 3000));
    logins.trying = 3; /* All of them may still be refused. */
    assert_true(logins_must_wait(&logins, 3000));
}

static void test_who_has_an_account_at_the_proxy(void **)
{
    static const char *const names[] = {"http_proxy", "https_proxy", "HTTPS_PROXY", "all_proxy",
                                        "ALL_PROXY"};
    static const struct {
        const char *name, *proxy, *url;
        bool has_user;
    } rows[] = {
        {"https_proxy", "http://ann:sesame@proxy:3128", "wss://hub/", true},
        {"HTTPS_PROXY", "ann:sesame@proxy", "wss://hub/", true},
        {"ALL_PROXY", "http://ann@proxy", "ws://hub/", true},
        {"https_proxy", "http://ann:sesame@proxy", "ws://hub/", false},
        {"https_proxy", "http://proxy:3128", "wss://hub/", false},
        {"https_proxy", "http://:@proxy:3128", "wss://hub/", false},
    };

    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        for (size_t name = 0; name < sizeof(names) / sizeof(*names); name++)
            assert_int_equal(unsetenv(names[name]), 0);
        assert_int_equal(setenv(rows[i].name, rows[i].proxy, 1), 0);
        assert_int_equal(proxy_has_user(rows[i].url), rows[i].has_user);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_urls),
        cmocka_unit_test(test_an_invitation_leads_to_no_link_local_address),
        cmocka_unit_test(test_upgrade),
        cmocka_unit_test(test_frames),
        cmocka_unit_test(test_a_refused_password_is_tried_rarely),
        cmocka_unit_test(test_a_slow_call_holds_others_back_briefly),
        cmocka_unit_test(test_who_has_an_account_at_the_proxy),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
