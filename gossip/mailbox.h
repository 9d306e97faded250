/*
 * Mailboxes: one thread runs the gossip, and other threads publish through a mailbox.
 *
 * Any thread posts an event, goes on, and later asks the post for its result. The thread that runs
 * the gossip waits on gossip_mailbox_poll_fd() and on gossip_poll_fd(), and then does this, in this
 * order:
 *
 *     gossip_mailbox_take(mailbox, gossip);
 *     error = gossip_run(gossip);
 *     while (gossip_result_pop(gossip, &result) == 1)
 *         gossip_mailbox_answer(mailbox, &result);
 *     if (error < 0)
 *         gossip_mailbox_stop(mailbox, error);
 *
 * With a server, its calls stand for gossip_poll_fd() and gossip_run(). If other threads read the
 * copy of a view, read the view before the answers: then each thread finds its own write there.
 *
 * A thread with an event loop of its own must not wait for a post. It calls
 * gossip_mailbox_submit(), and a descriptor tells it of the results.
 *
 * A mailbox starts no thread and calls nobody back. It holds a limited number of posts, and every
 * post that it has accepted gets one result.
 */
#ifndef GOSSIP_MAILBOX_H
#define GOSSIP_MAILBOX_H

#include "gossip/gossip.h"
#include "gossip/values.h"

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Where threads post to one gossip. */
struct gossip_mailbox;

/* One publication on its way. It belongs to one thread at a time: first to the thread that posted
 * it, which may hand it to another. */
struct gossip_post;

/* How much a mailbox holds. Zero in a field means its default. */
struct gossip_mailbox_options {
    size_t size;      /* sizeof(struct gossip_mailbox_options) */
    size_t posts_max; /* Posts that are not destroyed or popped yet; default 1024. */
    size_t bytes_max; /* Bytes of their data, keys, cursors and contexts; default 8 MiB. */
};

/* Opens a mailbox, the caller's to close; NULL for options: all defaults. INVALID (options), IO (no
 * descriptor is left), NOMEM. */
int gossip_mailbox_open(const struct gossip_mailbox_options *options,
                        struct gossip_mailbox **ret_mailbox);

/* Frees a mailbox. Before that, call gossip_mailbox_stop(), join the threads that use the mailbox,
 * and destroy all posts. Results that nobody has popped are dropped. NULL is allowed. */
void gossip_mailbox_close(struct gossip_mailbox *mailbox);

/* ---- For any thread, several at once. ---- */

/*
 * Posts an event to be written; data is copied. The posts of one thread are published in their
 * order. *ret_post is the caller's to destroy. LIMIT (no room: wait for an earlier post and destroy
 * it, or report that the service is busy), IO (the thread that runs the gossip could not be woken),
 * CHILD, NOMEM, and the error with which the mailbox was stopped; then nothing was posted.
 */
int gossip_mailbox_post(struct gossip_mailbox *mailbox, const void *data, size_t size,
                        struct gossip_post **ret_post);

/* The same for all that gossip_publish_with() can write: once, with a key, a cursor or a context.
 * Everything is copied. INVALID (the size of publication, or a size without its pointer), and the
 * errors above. Any other error of gossip_publish_with() becomes the post's result. */
int gossip_mailbox_post_with(struct gossip_mailbox *mailbox,
                             const struct gossip_publication *publication,
                             struct gossip_post **ret_post);

/*
 * Waits up to timeout_ms milliseconds for the result; -1: as long as it takes, 0: does not wait.
 * Returns 1 with the result, as often as it is called, or 0 if there is none yet. The result's
 * error may be any that follows gossip_publish(), one that gossip_publish() itself returns, or the
 * one with which the mailbox was stopped. CHILD. The thread that runs the gossip may call this only
 * with 0: otherwise it would wait for itself. A thread may be cancelled while it waits
 * (pthread_cancel); its post is then still to be destroyed, for example by a cleanup handler.
 */
int gossip_post_wait(struct gossip_post *post, int timeout_ms, struct gossip_result *ret_result);

/* Frees a post. If it has no result yet, its event is written all the same. NULL is allowed. */
void gossip_post_destroy(struct gossip_post *post);

/* Like gossip_mailbox_post_with(), but the mailbox keeps the post. gossip_mailbox_result_pop()
 * brings its result together with tag, which is any pointer of yours. Until then the post takes
 * room in the mailbox. */
int gossip_mailbox_submit(struct gossip_mailbox *mailbox,
                          const struct gossip_publication *publication, void *tag);

/* A descriptor that is readable while results of gossip_mailbox_submit() wait to be popped. Do not
 * read or close it. If several loops submit, give each its own mailbox. */
int gossip_mailbox_result_fd(struct gossip_mailbox *mailbox);

/* Takes the next result of gossip_mailbox_submit(), also after the mailbox was stopped. Returns 1,
 * or 0 if there is none yet. The result is as for gossip_post_wait(); a refusal can overtake
 * earlier results. ret_tag may be NULL. CHILD. */
int gossip_mailbox_result_pop(struct gossip_mailbox *mailbox, struct gossip_result *ret_result,
                              void **ret_tag);

/* ---- For the thread that runs the gossip. ---- */

/* A descriptor that is readable while posts wait to be taken. */
int gossip_mailbox_poll_fd(struct gossip_mailbox *mailbox);

/* Passes all posts to gossip_publish_with(), always of the same gossip. If that refuses one, its
 * error becomes the post's result. Call gossip_run() next. Cannot fail. */
void gossip_mailbox_take(struct gossip_mailbox *mailbox, struct gossip *gossip);

/* Passes a result from gossip_result_pop() to the post that waits for it. Returns 1, or 0 if this
 * thread has published the event itself, or another mailbox has. */
int gossip_mailbox_answer(struct gossip_mailbox *mailbox, const struct gossip_result *result);

/*
 * Stops a mailbox. A post that is written gets its result, or UNCONFIRMED with its dot if it still
 * waited for members. Every other post gets error, which is negative, and so does every later post.
 * At an orderly end pass STOPPED: a post with that result is never written, also if the node runs
 * on. After a gossip_run() that failed, pass its error: then the outcome is unknown, and the next
 * start tells. Such a post gets IO in place of STOPPED. A second call changes nothing.
 */
void gossip_mailbox_stop(struct gossip_mailbox *mailbox, int error);

#ifdef __cplusplus
}
#endif

#endif
