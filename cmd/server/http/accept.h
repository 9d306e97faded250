/*
 * Chooses between JSON, text and server-sent events by the header Accept (RFC 9110, 12.5.1).
 */
#ifndef CMD_API_ACCEPT_H
#define CMD_API_ACCEPT_H

/* The most exact range that has matched a type: 1 for all types, 2 for a kind, 3 by name. */
struct accept_match {
    int exactness;
    int quality; /* In thousandths. */
};

/* All zero before the first header. */
struct accept {
    struct accept_match json;
    struct accept_match text;
    struct accept_match events;
};

/* Reads the value of one header. */
void accept_add(struct accept *accept, const char *value);

/* Whether text has the higher quality; or the same, and only text was named. */
bool accept_prefers_text(const struct accept *accept);

/* Whether text/event-stream was named, and no other type has a higher quality. */
bool accept_prefers_events(const struct accept *accept);

#endif
