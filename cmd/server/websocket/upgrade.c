#include "cmd/server/websocket/upgrade.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "gossip/base/base64.h"
#include "gossip/base/bytes.h"

#define EXPLANATION "This is a gossip node's port for WebSockets.\n"
/* By this header a client knows that its request has come without Upgrade. */
#define MARK "Gossip-WebSocket"

constexpr int KEY_LENGTH = 24;
constexpr int BLOCK_SIZE = 64;
constexpr int SHA1_WORDS = 5;
constexpr int SHA1_ROUNDS = 80;

static uint32_t rotate(uint32_t word, unsigned bits)
{
    return word << bits | word >> (32 - bits);
}

/* FIPS 180-4, 6.1.2. libsodium has no SHA-1, and the handshake uses it for no secret. */
static void sha1_block(uint32_t state[SHA1_WORDS], const uint8_t *block)
{
    uint32_t w[SHA1_ROUNDS];
    uint32_t v[SHA1_WORDS];

    memcpy(v, state, sizeof(v));
    for (size_t i = 0; i < SHA1_ROUNDS; i++) {
        uint32_t sum = i < 20   ? ((v[1] & v[2]) | (~v[1] & v[3])) + 0x5a827999
                       : i < 40 ? (v[1] ^ v[2] ^ v[3]) + 0x6ed9eba1
                       : i < 60 ? ((v[1] & v[2]) | (v[1] & v[3]) | (v[2] & v[3])) + 0x8f1bbcdc
                                : (v[1] ^ v[2] ^ v[3]) + 0xca62c1d6;

        w[i] = i < 16 ? (uint32_t)get_fixed(block + 4 * i, 4)
                      : rotate(w[i - 3] ^ w[i - 8] ^ w[i - 14] ^ w[i - 16], 1);
        sum += rotate(v[0], 5) + v[4] + w[i];
        v[4] = v[3];
        v[3] = v[2];
        v[2] = rotate(v[1], 30);
        v[1] = v[0];
        v[0] = sum;
    }
    for (size_t i = 0; i < SHA1_WORDS; i++)
        state[i] += v[i];
}

static void accept_of(const char *key, char ret_accept[UPGRADE_ACCEPT_SIZE])
{
    static const char guid[] = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
    uint32_t state[SHA1_WORDS] = {0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476, 0xc3d2e1f0};
    uint8_t padded[2 * BLOCK_SIZE] = {};
    uint8_t hash[sizeof(state)];
    size_t size = KEY_LENGTH + sizeof(guid) - 1;

    memcpy(padded, key, KEY_LENGTH);
    memcpy(padded + KEY_LENGTH, guid, sizeof(guid));
    padded[size] = 0x80;
    put_fixed(padded + sizeof(padded) - 8, 8 * size, 8);
    sha1_block(state, padded);
    sha1_block(state, padded + BLOCK_SIZE);
    for (size_t i = 0; i < SHA1_WORDS; i++)
        put_fixed(hash + 4 * i, state[i], 4);
    base64_write(hash, sizeof(hash), BASE64_PADDED, ret_accept);
}

/* The value of a header, without the blanks around it; it has no data if the header is missing. */
static struct reader find_header(const char *head, const char *name)
{
    for (const char *line = strchr(head, '\n'); line; line = strchr(line, '\n')) {
        size_t size;

        if (strncasecmp(++line, name, strlen(name)) != 0 || line[strlen(name)] != ':')
            continue;
        line += strlen(name) + 1;
        line += strspn(line, " \t");
        size = strcspn(line, "\r\n");
        while (size > 0 && (line[size - 1] == ' ' || line[size - 1] == '\t'))
            size--;
        return (struct reader){.data = (const uint8_t *)line, .size = size};
    }
    return (struct reader){};
}

static bool has_header(const char *head, const char *name, const char *value)
{
    struct reader found = find_header(head, name);

    return found.data && found.size == strlen(value) &&
           strncasecmp((const char *)found.data, value, found.size) == 0;
}

void upgrade_request(const struct url *url, const uint8_t nonce[UPGRADE_NONCE_SIZE],
                     char ret_text[UPGRADE_TEXT_SIZE], char ret_accept[UPGRADE_ACCEPT_SIZE])
{
    char key[KEY_LENGTH + 1];

    base64_write(nonce, UPGRADE_NONCE_SIZE, BASE64_PADDED, key);
    accept_of(key, ret_accept);
    snprintf(ret_text, UPGRADE_TEXT_SIZE,
             "GET %s HTTP/1.1\r\nHost: %.*s\r\nUser-Agent: gossip\r\nUpgrade: websocket\r\n"
             "Connection: Upgrade\r\nSec-WebSocket-Key: %s\r\nSec-WebSocket-Version: 13\r\n\r\n",
             *url->path ? url->path : "/", (int)url->authority_size, url->authority, key);
}

bool upgrade_answer(const char *head, char ret_text[UPGRADE_TEXT_SIZE])
{
    struct reader key = find_header(head, "Sec-WebSocket-Key");
    bool is_get = strncmp(head, "GET ", 4) == 0;
    char accept[UPGRADE_ACCEPT_SIZE];

    if (!is_get || !has_header(head, "Upgrade", "websocket")) {
        bool is_head = strncmp(head, "HEAD ", 5) == 0;

        snprintf(ret_text, UPGRADE_TEXT_SIZE,
                 "HTTP/1.1 %s\r\n" MARK ": 1\r\nContent-Type: text/plain\r\nContent-Length: %zu\r\n"
                 "Connection: close\r\n\r\n%s",
                 is_get || is_head ? "200 OK" : "400 Bad Request", strlen(EXPLANATION),
                 is_head ? "" : EXPLANATION);
        return false;
    }
    if (key.size != KEY_LENGTH || !has_header(head, "Sec-WebSocket-Version", "13")) {
        snprintf(ret_text, UPGRADE_TEXT_SIZE,
                 "HTTP/1.1 400 Bad Request\r\nSec-WebSocket-Version: 13\r\nContent-Length: 0\r\n"
                 "Connection: close\r\n\r\n");
        return false;
    }
    accept_of((const char *)key.data, accept);
    snprintf(ret_text, UPGRADE_TEXT_SIZE,
             "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
             "Sec-WebSocket-Accept: %s\r\n\r\n",
             accept);
    return true;
}

bool upgrade_is_granted(const char *head, const char *accept, char ret_reason[UPGRADE_TEXT_SIZE])
{
    bool is_http = strncmp(head, "HTTP/1.", 7) == 0 && head[7] != '\0' && head[8] == ' ' &&
                   strspn(head + 9, "0123456789") == 3;
    struct reader given = find_header(head, "Sec-WebSocket-Accept");
    const char *reason;

    if (!is_http) {
        reason = "the answer is not HTTP";
    } else if (find_header(head, MARK).data) {
        reason = "a proxy before the node drops the header Upgrade";
    } else if (strncmp(head + 9, "101", 3) != 0) {
        snprintf(ret_reason, UPGRADE_TEXT_SIZE, "the server answers with status %.3s", head + 9);
        return false;
    } else if (!given.data || given.size != strlen(accept) ||
               memcmp(given.data, accept, given.size) != 0) {
        reason = "the answer has a wrong Sec-WebSocket-Accept";
    } else if (find_header(head, "Sec-WebSocket-Extensions").data) {
        reason = "the server wants an extension that was not offered";
    } else {
        return true;
    }
    snprintf(ret_reason, UPGRADE_TEXT_SIZE, "%s", reason);
    return false;
}
