/* Proofs that an author has forked. */
#include "cmd/server/api/state.h"

#include "cmd/answers/json.h"
#include "cmd/answers/plain.h"

typedef void proof_visit(const struct subject *subject, const struct shown_proof *proof,
                         const struct api_request *request, struct text *text);

static bool id_begins(const uint8_t id[GOSSIP_HASH_SIZE], const char *digits)
{
    static const char hex[] = "0123456789abcdef";
    size_t i;

    for (i = 0; i < (size_t)2 * GOSSIP_HASH_SIZE && digits[i]; i++)
        if (digits[i] != hex[i % 2 ? id[i / 2] & 15 : id[i / 2] >> 4])
            return false;
    return digits[i] == '\0';
}

/* Visits each proof whose id begins with the digits in id; all if id is NULL. Returns their
 * number, or an error. */
static int visit_proofs(const struct subject *subject, const struct api_request *request,
                        const char *id, proof_visit *visit, struct text *text)
{
    struct gossip_signed record;
    int count = 0;

    for (size_t i = 0; gossip_signed(subject->gossip, i, &record) == GOSSIP_OK; i++) {
        struct shown_proof proof;
        int error;

        if (record.type != GOSSIP_SIGNED_PROOF || (id && !id_begins(record.id, id)))
            continue;
        error = subject_proof(subject, &record, &proof);
        if (error < 0)
            return error;
        visit(subject, &proof, request, text);
        count++;
    }
    return count;
}

static void show_proof(const struct subject *subject, const struct shown_proof *proof,
                       const struct api_request *request, struct text *text)
{
    if (request->plain && text->size > 0)
        text_add(text, "\n");
    if (request->plain) {
        plain_proof(subject, proof, text);
    } else {
        json_proof(subject, proof, text);
        text_add(text, "\n");
    }
}

void api_handle_proofs(struct api *api, const struct subject *subject,
                       const struct api_request *request, struct api_response *response)
{
    int count = visit_proofs(subject, request, NULL, show_proof, &response->body);

    (void)api;
    if (count < 0) {
        api_answer_failure(response, count);
        return;
    }
    if (count == 0 && request->plain)
        text_add(&response->body, "no forks are proven\n");
    api_answer(response, true); /* True: each line has its newline already. */
    if (response->status == 200 && !request->plain)
        response->type = "application/x-ndjson";
}

static void take_record(const struct subject *subject, const struct shown_proof *proof,
                        const struct api_request *request, struct text *text)
{
    (void)subject;
    (void)request;
    text_add_bytes(text, proof->record.bytes, proof->record.size);
}

/* Visits the one proof that the argument id names. Returns false if it has
 * answered with an error. */
static bool find_proof(const struct subject *subject, const struct api_request *request,
                       proof_visit *visit, struct api_response *response)
{
    const char *id = api_argument(request, "id");
    int count = *id ? visit_proofs(subject, request, id, visit, &response->body) : 0;

    if (count == 1)
        return true;
    if (count < 0)
        api_answer_failure(response, count);
    else if (!*id)
        api_answer_error(response, 400, EXIT_USAGE, "the id of a proof is needed",
                         "ask as /v1/proof?id=3fa9");
    else if (count == 0)
        api_answer_error(response, 404, EXIT_NO, "there is no such proof here",
                         "`gossip proof list` shows those there are");
    else
        api_answer_error(response, 400, EXIT_USAGE, "more than one proof begins so",
                         "say more digits of its id");
    return false;
}

void api_handle_proof(struct api *api, const struct subject *subject,
                      const struct api_request *request, struct api_response *response)
{
    (void)api;
    if (find_proof(subject, request, show_proof, response))
        api_answer(response, true);
}

/* Answers with the signed record itself, so that others can check it. */
void api_handle_proof_record(struct api *api, const struct subject *subject,
                             const struct api_request *request, struct api_response *response)
{
    (void)api;
    if (!find_proof(subject, request, take_record, response))
        return;
    api_answer(response, true);
    if (response->status == 200)
        response->type = "application/octet-stream";
}
