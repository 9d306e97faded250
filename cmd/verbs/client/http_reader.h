/*
 * Reads one HTTP/1.1 response (RFC 9112). Accepts only what our server sends: a body with
 * Content-Length or in chunks, and no folded headers or trailers. Of a proxy's error, it reads the
 * head whatever its body is like.
 */
#ifndef CMD_HTTP_READER_H
#define CMD_HTTP_READER_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* All are negative, so that a call can return a count instead. */
enum http_error {
    HTTP_OK = 0,
    HTTP_ERR_CUT = -1,       /* The response ended too early. */
    HTTP_ERR_MALFORMED = -2, /* Not a response of a node. */
    HTTP_ERR_READ = -3,      /* The source failed. */
    /* These two come only from client_head(), for an error that is not the node's own. */
    HTTP_ERR_AWAY = -4,    /* A proxy says that it does not reach the node. */
    HTTP_ERR_FOREIGN = -5, /* Any other. */
};

/* Like read(2): returns the number of bytes, 0 at the end, -1 on failure. */
typedef ssize_t http_source(void *context, void *buffer, size_t capacity);

struct http_reader {
    http_source *source;
    void *context;
    char buffer[8192]; /* Start line and headers must fit. */
    size_t size;
    size_t offset;
    bool chunked;
    bool ended;
    bool begun;    /* At least one chunk has begun. */
    uint64_t left; /* Bytes left of the body or of the current chunk. */
};

constexpr int HTTP_NOTICE_SIZE = 768;

struct http_head {
    int status;                    /* 200 to 599. */
    int exit_code;                 /* From the header Gossip-Exit; -1 without it. */
    bool is_complete;              /* The header Gossip-Complete says yes. */
    char notice[HTTP_NOTICE_SIZE]; /* From the header Gossip-Notice; empty without it. */
};

void http_reader_start(struct http_reader *reader, http_source *source, void *context);

/* Reads the status line and the headers. CUT, MALFORMED, READ. */
int http_reader_head(struct http_reader *reader, struct http_head *ret_head);

/* Reads the next bytes of the body. Returns their number, or 0 at the end. CUT, MALFORMED, READ. */
int http_reader_body(struct http_reader *reader, void *buffer, size_t capacity);

#endif
