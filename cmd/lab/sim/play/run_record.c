#include "cmd/lab/sim/play/run_record.h"

#include <stdio.h>

#include "cmd/lab/sim/play/lines.h"

void run_open(struct run *run, const struct script *script)
{
    *run = (struct run){};
    journal_start(&run->journal, script->node_count);
}

void run_close(struct run *run, const struct script *script, uint64_t seed, struct stage *stage)
{
    run->report = (struct report){.script = script,
                                  .place = stage->ops->name,
                                  .seed = seed,
                                  .journal = &run->journal,
                                  .outcome = &run->outcome,
                                  .figures = &run->figures};
    for (unsigned i = 0; i < script->node_count && stage->ops->read_log; i++)
        stage->ops->read_log(stage, i, &run->logs[i]);
    stage->ops->close(stage);
    figures_take(&run->journal, script, run->outcome.end_ms, &run->figures);
}

void run_clear(struct run *run)
{
    for (size_t i = 0; i < SCRIPT_NODES_MAX; i++)
        text_clear(&run->logs[i]);
    text_clear(&run->repeat);
    outcome_clear(&run->outcome);
    journal_clear(&run->journal);
}

/* The files of one run. The shortest come first, so that they are there if the disk gets full. */
static enum exit_code write_report(struct results *results, enum exit_code code,
                                   const struct report *report)
{
    struct text text = {};

    lines_verdict(report, &text);
    code = results_save(results, code, "verdict.json", &text);
    report_print(report, &text);
    code = results_save(results, code, "summary.txt", &text);
    lines_samples(report, &text);
    code = results_save(results, code, "samples.jsonl", &text);
    lines_events(report, &text);
    code = results_save(results, code, "events.jsonl", &text);
    lines_exchanges(report, &text);
    return text.size == 0 && !text.failed ? code
                                          : results_save(results, code, "exchanges.jsonl", &text);
}

static enum exit_code write_logs(struct results *results, enum exit_code code,
                                 const struct script *script, struct run *run)
{
    char name[SCRIPT_NAME_MAX + 8];

    for (unsigned i = 0; i < script->node_count; i++) {
        if (run->logs[i].size == 0 && !run->logs[i].failed)
            continue;
        snprintf(name, sizeof(name), "%s.log", script->nodes[i].name);
        code = results_save(results, code, name, &run->logs[i]);
    }
    return code;
}

enum exit_code run_write_files(struct results *results, const char *place, uint64_t seed,
                               struct run *run)
{
    struct text text = {};
    enum exit_code code;

    lines_versions(&(struct report){.place = place, .seed = seed}, &text);
    code = results_save(results, EXIT_OK, "versions.json", &text);
    if (!run)
        return code;
    run->report.directory = results->directory;
    code = write_report(results, code, &run->report);
    return write_logs(results, code, run->report.script, run);
}
