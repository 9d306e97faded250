/* Proofs that an author has forked. */
#include "cmd/server/api/state.h"

#include <string.h>

#include "cmd/server/answers/json.h"
#include "gossip/base/hex.h"

/* Reads the next proof whose id begins with digits. Start with *index = 0. Returns 1, 0 at the end,
 * or an error. */
static int next_proof(const struct subject *subject, const char *digits, size_t *index,
                      struct shown_proof *ret_proof)
{
    char id[2 * GOSSIP_HASH_SIZE + 1];
    struct gossip_signed record;

    while (gossip_signed(subject->gossip, (*index)++, &record) == GOSSIP_OK) {
        hex_write(record.id, GOSSIP_HASH_SIZE, id);
        if (record.type == GOSSIP_SIGNED_PROOF && strncmp(id, digits, strlen(digits)) == 0) {
            int error = subject_proof(subject, &record, ret_proof);

            return error < 0 ? error : 1;
        }
    }
    return 0;
}

static void show_proof(const struct subject *subject, const struct shown_proof *proof, bool plain,
                       struct text *text)
{
    text_add(text, plain && text->size > 0 ? "\n" : "");
    (plain ? plain_proof : json_proof)(subject, proof, text);
    text_add(text, plain ? "" : "\n");
}

void api_handle_proofs(struct api *, const struct subject *subject,
                       const struct api_request *request, struct api_response *response)
{
    struct shown_proof proof;
    size_t index = 0;
    int found;

    while ((found = next_proof(subject, "", &index, &proof)) > 0)
        show_proof(subject, &proof, request->plain, &response->body);
    if (response->body.size == 0 && request->plain)
        text_add(&response->body, "no forks are proven\n");
    if (found < 0)
        api_answer_failure(response, found);
    else
        api_answer_lines(response, request->plain);
}

/* Finds the one proof that the argument id names. Returns false if it has answered with an error.
 */
static bool find_proof(const struct subject *subject, const struct api_request *request,
                       struct shown_proof *ret_proof, struct api_response *response)
{
    const char *id = api_argument(request, "id");
    size_t index = 0;
    int count = 0;
    int found = 0;

    while (*id && (found = next_proof(subject, id, &index, ret_proof)) > 0)
        count++;
    if (found == 0 && count == 1)
        return true;
    if (found < 0)
        api_answer_failure(response, found);
    else if (!*id)
        api_refuse(response, "the id of a proof is needed", "ask as /v1/proof?id=3fa9");
    else if (count == 0)
        api_answer_error(response, 404, EXIT_NO, "there is no such proof here",
                         "`gossip proof list` shows those there are");
    else
        api_refuse(response, "more than one proof begins so", "say more digits of its id");
    return false;
}

void api_handle_proof(struct api *, const struct subject *subject,
                      const struct api_request *request, struct api_response *response)
{
    struct shown_proof proof;

    if (!find_proof(subject, request, &proof, response))
        return;
    show_proof(subject, &proof, request->plain, &response->body);
    api_answer_as(response, request->plain ? API_TEXT : API_JSON);
}

/* Answers with the signed record itself, so that others can check it. */
void api_handle_proof_record(struct api *, const struct subject *subject,
                             const struct api_request *request, struct api_response *response)
{
    struct shown_proof proof;

    if (!find_proof(subject, request, &proof, response))
        return;
    text_add_bytes(&response->body, proof.record.bytes, proof.record.size);
    api_answer_as(response, API_BYTES);
}
