/*
 * The numbers of one script by parameters and seeds: as CSV, as a table and as a chart.
 */
#ifndef GOSSIP_LAB_SWEEP_H
#define GOSSIP_LAB_SWEEP_H

#include "cmd/lab/picture/export/chart.h"
#include "cmd/lab/sim/judge/figures.h"
#include "cmd/lab/sim/script/parameters.h"

#define SWEEP_MEASURES                                                                             \
    "passed convergence_ms p50_ms p95_ms max_ms gap_ms events deliveries datagrams bytes "         \
    "datagrams_per_event rounds first_detection_ms detection_ms false_alarms by_push by_exchange " \
    "reused_names coverage_percent datagrams_since_first_event"

/* What the user asks of table and chart. NULL: the default. An empty title or label is left out. */
struct sweep_figure {
    const char *plot; /* One of SWEEP_MEASURES. */
    const char *title;
    const char *x_label;
    const char *y_label;
    enum chart_scale x_scale;
    enum chart_scale y_scale;
    const char *curves[CHART_CURVES_MAX]; /* "FORMULA" or "NAME: FORMULA". */
    size_t curve_count;
};

/* Set the first three fields, and the rest to zero. */
struct sweep {
    struct parameters *parameters; /* Lent. Printing changes which case is chosen. */
    const struct sweep_figure *figure;
    bool is_csv; /* The user has asked for CSV. */
    struct sweep_row *rows;
    size_t count;
    size_t capacity;
};

/* Finds one of SWEEP_MEASURES; -1: there is none of this name. */
int sweep_find_measure(const char *name);

/* Whether the curves and the scale fit the parameters. If not, complains. */
bool sweep_check(const struct sweep *sweep);

/* Adds the options of `lab run` that ask for figure, quoted for a shell. */
void sweep_print_options(const struct sweep_figure *figure, struct text *ret_text);

/* Adds a run. Those of one case must follow each other. */
void sweep_add(struct sweep *sweep, size_t case_index, uint64_t seed, bool passed,
               const struct figures *figures);
void sweep_clear(struct sweep *sweep);

/* A head, and a row for each run. */
void sweep_print_csv(const struct sweep *sweep, struct text *ret_text);

/* A head, and a line for each case. */
void sweep_print_table(const struct sweep *sweep, struct text *ret_text);

/* SVG. The first parameter with several values is the x axis; the others make the series. */
void sweep_print_chart(const struct sweep *sweep, const char *subtitle, struct text *ret_text);

#endif
