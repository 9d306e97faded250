/*
 * The numbers of one script by parameters and seeds: as CSV, as a table and as a chart.
 */
#ifndef GOSSIP_LAB_SWEEP_H
#define GOSSIP_LAB_SWEEP_H

#include "cmd/sim/play/report.h"

#define SWEEP_MEASURES                                                                             \
    "convergence_ms p50_ms p95_ms max_ms gap_ms events deliveries datagrams bytes "                \
    "datagrams_per_event"

/* Set the first two fields, and the rest to zero. */
struct sweep {
    struct parameters *parameters; /* Lent. Printing changes which case is chosen. */
    size_t measure;                /* What table and chart show. */
    struct sweep_row *rows;
    size_t count;
    size_t capacity;
};

/* Finds one of SWEEP_MEASURES; -1: there is none of this name. */
int sweep_find_measure(const char *name);

/* Adds a run. Those of one case must follow each other. */
void sweep_add(struct sweep *sweep, size_t case_index, const struct report *report);
void sweep_clear(struct sweep *sweep);

/* A head, and a row for each run. */
void sweep_print_csv(const struct sweep *sweep, struct text *ret_text);

/* A head, and a line for each case. */
void sweep_print_table(const struct sweep *sweep, struct text *ret_text);

/* SVG. The first parameter with several values is the x axis; the others make the series. */
void sweep_print_chart(const struct sweep *sweep, const char *subtitle, struct text *ret_text);

#endif
