#include "tests/benchmarks/load.h"

#include <stdlib.h>
#include <string.h>

static void take(struct link *link, const char *answer, size_t size, const char *end)
{
    text_add_bytes(&link->answer, answer, size);
    link->at = (size_t)(end - link->in.data);
}

static void add_value(struct link *link, const struct pair *pair)
{
    text_add_bytes(&link->out, pair->value, VALUE_SIZE);
}

/* ---- gossip: HTTP/1.1. ---- */

static void gossip_put(struct link *link, const struct pair *pairs, size_t count, bool is_copied)
{
    if (count > 1) {
        text_print(&link->out, "PUT /v1/values HTTP/1.1\r\nHost: n\r\nContent-Length: %zu\r\n\r\n",
                   count * (KEY_SIZE + VALUE_SIZE + 2));
        for (size_t i = 0; i < count; i++) {
            text_add(&link->out, pairs[i].key);
            text_add_char(&link->out, '\t');
            add_value(link, &pairs[i]);
            text_add_char(&link->out, '\n');
        }
        return;
    }
    text_add(&link->out, "PUT /v1/value?key=");
    text_add(&link->out, pairs->key);
    text_add(&link->out, is_copied ? "&received_by=1" : "");
    text_add(&link->out, " HTTP/1.1\r\nHost: n\r\nContent-Length: 200\r\n\r\n");
    add_value(link, pairs);
}

static void gossip_get(struct link *link, const char *key)
{
    text_add(&link->out, "GET /v1/value?key=");
    text_add(&link->out, key);
    text_add(&link->out, " HTTP/1.1\r\nHost: n\r\nAccept: text/plain\r\n");
    if (link->is_tcp) /* The token of bulk.py. */
        text_add(&link->out, "Authorization: Bearer benchmarkbenchmarkbenchmarkbenchmark\r\n");
    text_add(&link->out, "\r\n");
}

static void gossip_watch(struct link *link)
{
    text_add(&link->out, "GET /v1/view?prefix=w/ HTTP/1.1\r\nHost: n\r\n\r\n");
}

static void gossip_get_many(struct link *link, const struct pair *pairs, size_t count)
{
    text_print(&link->out, "POST /v1/values/get HTTP/1.1\r\nHost: n\r\nContent-Length: %zu\r\n\r\n",
               count * (KEY_SIZE + 1));
    for (size_t i = 0; i < count; i++) {
        text_add(&link->out, pairs[i].key);
        text_add_char(&link->out, '\n');
    }
}

static void gossip_list(struct link *link, bool is_sorted)
{
    text_print(&link->out, "GET /v1/view?prefix=k/&dump=1%s HTTP/1.1\r\nHost: n\r\n\r\n",
               is_sorted ? "" : "&unsorted=1");
}

static void gossip_watch_events(struct link *link)
{
    text_add(&link->out, "GET /v1/watch?key=w/&after=now HTTP/1.1\r\nHost: n\r\n\r\n");
}

static bool parse_chunks(struct link *link)
{
    for (link->is_chunked = true; link->is_chunked;) {
        char *data;
        size_t size = strtoul(link->in.data + link->at, &data, 16);

        if (size + 4 > (size_t)(link->in.data + link->in.size - data))
            return false;
        take(link, data + 2, size, data + size + 4);
        link->is_chunked = size > 0;
    }
    return true;
}

static bool gossip_parse(struct link *link)
{
    const char *head = link->in.data + link->at;
    const char *body = link->is_chunked ? nullptr : strstr(head, "\r\n\r\n");
    const char *length = body ? strstr(head, "Content-Length: ") : nullptr;
    size_t size = length ? strtoul(length + strlen("Content-Length: "), nullptr, 10) : 0;

    if (body && !length)
        take(link, body, 0, body + 4);
    if (link->is_chunked || (body && !length))
        return parse_chunks(link);
    if (!length || body + 4 + size > link->in.data + link->in.size)
        return false;
    link->is_refused = strncmp(head, "HTTP/1.1 200", 12) != 0;
    take(link, body + 4, size, body + 4 + size);
    return true;
}

/* ---- etcd: gRPC, with as much of HTTP/2 as a client needs that never reads a header. ---- */

constexpr int DATA = 0;
constexpr int HEADERS = 1;
constexpr int RESET = 3;
constexpr int SETTINGS = 4;
constexpr int PING = 6;
constexpr int GO_AWAY = 7;
constexpr int WINDOW = 8;
constexpr int END_STREAM = 1;
constexpr int ACK = 1;
constexpr int END_HEADERS = 4;
constexpr int FRAME_HEAD = 9;
constexpr int WINDOW_SIZE = 1 << 30;

static void add_number(struct text *text, size_t number, unsigned size)
{
    while (size-- > 0)
        text_add_char(text, (char)(number >> 8 * size));
}

static void begin_frame(struct link *link, unsigned type, unsigned flags, size_t size)
{
    add_number(&link->out, size, 3);
    add_number(&link->out, type << 8 | flags, 2);
    add_number(&link->out, type <= HEADERS ? link->stream : 0, 4);
}

static void widen(struct link *link, size_t more)
{
    begin_frame(link, WINDOW, 0, 4);
    add_number(&link->out, more, 4);
}

/* A field of protobuf with fewer than 16,384 bytes. */
static void add_field(struct text *message, unsigned number, const char *data, size_t size)
{
    add_number(message, number << 3 | 2, 1);
    if (size >= 128)
        add_number(message, size | 128, 1);
    add_number(message, size >= 128 ? size >> 7 : size, 1);
    text_add_bytes(message, data, size);
}

/* Frees message. A link's first call puts its headers into the server's table (HPACK). */
static void call(struct link *link, const char *path, struct text *message, unsigned flags)
{
    struct text headers = {};

    if (link->stream == 0)
        text_print(&headers, "\x83\x86\x44%c%s\x41\x01x\x5f\x10%s\x40\x02te\x08trailers",
                   (int)strlen(path), path, "application/grpc");
    else
        text_add(&headers, "\x83\x86\xc1\xc0\xbf\xbe");
    link->stream += link->stream == 0 ? 1 : 2;
    begin_frame(link, HEADERS, END_HEADERS, headers.size);
    text_add_bytes(&link->out, headers.data, headers.size);
    begin_frame(link, DATA, flags, 5 + message->size);
    add_number(&link->out, 0, 1);
    add_number(&link->out, message->size, 4);
    text_add_bytes(&link->out, message->data, message->size);
    text_clear(&headers);
    text_clear(message);
}

static void etcd_greet(struct link *link)
{
    constexpr int INITIAL_WINDOW_SIZE = 4;

    text_add(&link->out, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    begin_frame(link, SETTINGS, 0, 6);
    add_number(&link->out, INITIAL_WINDOW_SIZE, 2);
    add_number(&link->out, WINDOW_SIZE, 4);
    widen(link, WINDOW_SIZE);
}

/* Several puts are one transaction. */
static void etcd_put(struct link *link, const struct pair *pairs, size_t count, bool)
{
    struct text transaction = {};

    for (size_t i = 0; i < count; i++) {
        struct text put = {};
        struct text operation = {};

        add_field(&put, 1, pairs[i].key, KEY_SIZE);
        add_field(&put, 2, pairs[i].value, VALUE_SIZE);
        if (count == 1) {
            call(link, "/etcdserverpb.KV/Put", &put, END_STREAM);
            return;
        }
        add_field(&operation, 2, put.data, put.size);
        add_field(&transaction, 2, operation.data, operation.size);
        text_clear(&put);
        text_clear(&operation);
    }
    call(link, "/etcdserverpb.KV/Txn", &transaction, END_STREAM);
}

static void etcd_get(struct link *link, const char *key)
{
    struct text range = {};

    add_field(&range, 1, key, KEY_SIZE);
    text_add(&range, "\x38\x01"); /* serializable: true */
    call(link, "/etcdserverpb.KV/Range", &range, END_STREAM);
}

static void etcd_list(struct link *link, bool)
{
    struct text range = {};

    add_field(&range, 1, "k/", 2);
    add_field(&range, 2, "k0", 2);
    text_add(&range, "\x38\x01");
    call(link, "/etcdserverpb.KV/Range", &range, END_STREAM);
}

static void etcd_watch(struct link *link)
{
    struct text range = {};
    struct text request = {};

    add_field(&range, 1, "w/", 2);
    add_field(&range, 2, "w0", 2);
    add_field(&request, 1, range.data, range.size);
    text_clear(&range);
    call(link, "/etcdserverpb.Watch/Watch", &request, 0);
}

static bool etcd_parse(struct link *link)
{
    while (link->in.size - link->at >= FRAME_HEAD) {
        const uint8_t *head = (const uint8_t *)link->in.data + link->at;
        const char *data = link->in.data + link->at + FRAME_HEAD;
        size_t size = (size_t)head[0] << 16 | (size_t)head[1] << 8 | head[2];
        unsigned type = head[3];

        if (link->in.size - link->at < FRAME_HEAD + size)
            break;
        take(link, data, type == DATA ? size : 0, data + size);
        link->unreturned += type == DATA ? size : 0;
        if (link->unreturned > WINDOW_SIZE / 4) {
            widen(link, link->unreturned);
            link->unreturned = 0;
        }
        if ((type == SETTINGS || type == PING) && !(head[4] & ACK)) {
            begin_frame(link, type, ACK, type == PING ? size : 0);
            text_add_bytes(&link->out, data, type == PING ? size : 0);
        } else if (type == GO_AWAY || (type == RESET && memcmp(data, "\0\0\0", 4) != 0) ||
                   (type == HEADERS && (head[4] & END_STREAM))) {
            link->is_refused = type != HEADERS || link->answer.size == 0;
            return true;
        }
    }
    return false;
}

/* ---- NATS: the bucket b of JetStream. ---- */

static void nats_greet(struct link *link)
{
    text_print(&link->out,
               "CONNECT {\"verbose\":false,\"headers\":true,\"no_responders\":true}\r\n"
               "SUB i.%u 1\r\n",
               link->id);
}

/* Ends the subject, and says where the answer goes. */
static void nats_address(struct link *link, const char *key, size_t size)
{
    text_add(&link->out, key);
    text_add(&link->out, " i.");
    text_add_number(&link->out, link->id);
    text_add(&link->out, " ");
    text_add_number(&link->out, size);
    text_add(&link->out, "\r\n");
}

static void nats_put(struct link *link, const struct pair *pairs, size_t, bool)
{
    text_add(&link->out, "PUB $KV.b.");
    nats_address(link, pairs->key, VALUE_SIZE);
    add_value(link, pairs);
    text_add(&link->out, "\r\n");
}

static void nats_get(struct link *link, const char *key)
{
    text_add(&link->out, "PUB $JS.API.DIRECT.GET.KV_b.$KV.b.");
    nats_address(link, key, 0);
    text_add(&link->out, "\r\n");
}

static void nats_watch(struct link *link)
{
    struct text request = {};

    text_print(&request,
               "{\"stream_name\":\"KV_b\",\"config\":{\"deliver_subject\":\"d.%u\","
               "\"deliver_policy\":\"new\",\"ack_policy\":\"none\",\"filter_subject\":\"$KV.b.>\","
               "\"mem_storage\":true,\"num_replicas\":1}}",
               link->id);
    text_print(&link->out, "SUB d.%u 2\r\nPUB $JS.API.CONSUMER.CREATE.", link->id);
    nats_address(link, "KV_b", request.size);
    text_print(&link->out, "%s\r\n", request.data);
    text_clear(&request);
}

static bool nats_parse(struct link *link)
{
    for (const char *end; (end = strchr(link->in.data + link->at, '\n')) != nullptr;) {
        const char *line = link->in.data + link->at;
        const char *last = memrchr(line, ' ', (size_t)(end - line));
        size_t size = last ? strtoul(last, nullptr, 10) : 0;

        if (*line != 'M' && *line != 'H') { /* Neither MSG nor HMSG. */
            link->is_refused = *line == '-';
            text_add(&link->out, strncmp(line, "PING", 4) == 0 ? "PONG\r\n" : "");
            take(link, line, link->is_refused ? (size_t)(end - line) : 0, end + 1);
            if (link->is_refused)
                return true;
            continue;
        }
        if (end + 3 + size > link->in.data + link->in.size)
            break;
        take(link, end + 1, size, end + 3 + size);
        link->is_refused =
            memmem(end, size, "\"error\"", 7) || strncmp(end, "\nNATS/1.0 ", 10) == 0;
        return true;
    }
    return false;
}

/* ---- Redis. ---- */

static void redis_put(struct link *link, const struct pair *pairs, size_t, bool is_copied)
{
    text_add(&link->out, "*3\r\n$3\r\nSET\r\n$16\r\n");
    text_add(&link->out, pairs->key);
    text_add(&link->out, "\r\n$200\r\n");
    add_value(link, pairs);
    text_add(&link->out, is_copied ? "\r\n*3\r\n$4\r\nWAIT\r\n$1\r\n1\r\n$1\r\n0\r\n" : "\r\n");
    link->more_lines = is_copied;
}

/* A copied put waits until the primary and one replica have synced it. */
static void redis_put_synced(struct link *link, const struct pair *pairs, size_t count,
                             bool is_copied)
{
    redis_put(link, pairs, count, false);
    if (is_copied) {
        text_add(&link->out, "*4\r\n$7\r\nWAITAOF\r\n$1\r\n1\r\n$1\r\n1\r\n$1\r\n0\r\n");
        link->more_lines = 3;
    }
}

static void redis_get(struct link *link, const char *key)
{
    text_add(&link->out, "*2\r\n$3\r\nGET\r\n$16\r\n");
    text_add(&link->out, key);
    text_add(&link->out, "\r\n");
}

static void redis_watch(struct link *link)
{
    text_add(&link->out, "PSUBSCRIBE __keyspace@0__:w/*\r\n");
}

/* An answer is a line, or a line with a length and so many bytes. */
static bool redis_parse(struct link *link)
{
    for (const char *end; (end = strchr(link->in.data + link->at, '\n')) != nullptr;) {
        const char *line = link->in.data + link->at;

        end += 1 + (line[0] == '$' && line[1] != '-' ? strtoul(line + 1, nullptr, 10) + 2 : 0);
        if (end > link->in.data + link->in.size)
            break;
        link->is_refused = *line == '-';
        take(link, line, (size_t)(end - line), end);
        if (link->is_refused || link->more_lines == 0)
            return true;
        link->more_lines--;
    }
    return false;
}

const struct protocol *protocol_find(const char *name)
{
    static const struct protocol protocols[] = {
        {"gossip", nullptr, gossip_put, 1000, gossip_get, gossip_watch, gossip_parse,
         gossip_get_many, gossip_list, .watch_events = gossip_watch_events},
        {"etcd", etcd_greet, etcd_put, 50, etcd_get, etcd_watch, etcd_parse, nullptr, etcd_list,
         .watch_events = etcd_watch},
        {"nats", nats_greet, nats_put, 1, nats_get, nats_watch, nats_parse, nullptr, nullptr},
        {"redis", nullptr, redis_put, 1, redis_get, redis_watch, redis_parse, nullptr, nullptr},
        {"synced-redis", nullptr, redis_put_synced, 1, redis_get, redis_watch, redis_parse, nullptr,
         nullptr},
    };

    for (size_t i = 0; i < sizeof(protocols) / sizeof(protocols[0]); i++)
        if (strcmp(protocols[i].name, name) == 0)
            return &protocols[i];
    return nullptr;
}
