/* Calls the user's program of gossip/sim.h at the nodes of a virtual world. */
#include "cmd/lab/sim/play/sim_state.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"

static int start(void *context, unsigned number, struct gossip_time *time, const char *vfs)
{
    struct sim *sim = context;
    struct sim_process *process = &sim->processes[sim->nodes[number]];
    void *state = nullptr;
    int result;

    process->machine =
        (struct gossip_sim_machine){.size = sizeof(process->machine),
                                    .name = sim->script->nodes[sim->nodes[number]].name,
                                    .node = world_gossip(sim->world, number),
                                    .time = time,
                                    .vfs = vfs};
    result = sim->program->start(sim->program->context, &process->machine, &state);
    process->state = result < 0 ? nullptr : state;
    return result;
}

static int turn(void *context, unsigned number)
{
    struct sim *sim = context;

    return sim->program->turn ? sim->program->turn(sim->processes[sim->nodes[number]].state) : 0;
}

static void end(void *context, unsigned number)
{
    struct sim *sim = context;
    struct sim_process *process = &sim->processes[sim->nodes[number]];

    if (sim->program->end)
        sim->program->end(process->state);
    process->state = nullptr;
}

void sim_set_program(struct sim *sim)
{
    world_set_program(sim->world, &(struct world_program){start, turn, end, sim});
}

void *stage_sim_state(const struct stage *stage, unsigned node)
{
    return sim_of(stage)->processes[node].state;
}

bool sim_command(struct stage *stage, struct reading *reading)
{
    constexpr int ROOM = SCRIPT_OUTPUT_MAX + 2; /* So that an output that is too long shows. */
    struct sim *sim = sim_of(stage);
    unsigned number = sim->numbers[reading->node];
    char *output;
    int code;

    if (!sim->program->command) {
        reading_fail(reading, "the program has no command()");
        return true;
    }
    if (!world_begin_call(sim->world, number)) {
        sim_see_ends(sim, 0);
        reading_fail(reading, "it has ended");
        return sim_goes_on(sim);
    }
    output = room_new(ROOM);
    code = sim->program->command(sim->processes[reading->node].state, reading->key, output, ROOM);
    world_end_call(sim->world, number);
    reading_take_output(reading, code, output, strnlen(output, ROOM));
    free(output);
    return sim_goes_on(sim);
}
