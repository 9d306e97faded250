#include "cmd/lab/sim/world/access.h"

constexpr int PERCENT = 10000;

#define RATES(down_kbit, up_kbit) .down = (down_kbit) * ACCESS_KBIT, .up = (up_kbit) * ACCESS_KBIT

const char *const access_names[ACCESS_PROFILES] = {"lte",         "wifi",       "satellite", "2g",
                                                   "bufferbloat", "asymmetric", "awful"};

const struct virtual_access access_profiles[ACCESS_PROFILES] = {
    [ACCESS_LTE] = {RATES(10000, 3000), .queue_ms = ACCESS_QUEUE_MS, .latency_ms = 30,
                    .jitter_ms = 30, .loss_ppm = PERCENT / 2},
    [ACCESS_WIFI] = {RATES(5000, 5000), .queue_ms = ACCESS_QUEUE_MS, .latency_ms = 3,
                     .jitter_ms = 30, .loss_ppm = 2 * PERCENT, .burst_ppm = PERCENT / 10,
                     .burst_ms = 100},
    [ACCESS_SATELLITE] = {RATES(10000, 1000), .queue_ms = ACCESS_QUEUE_MS, .latency_ms = 300,
                          .loss_ppm = PERCENT / 2},
    [ACCESS_2G] = {RATES(100, 40), .queue_ms = 1000, .latency_ms = 300, .jitter_ms = 200,
                   .loss_ppm = 2 * PERCENT},
    [ACCESS_BUFFERBLOAT] = {RATES(8000, 1000), .queue_ms = 2000, .latency_ms = 15},
    [ACCESS_ASYMMETRIC] = {RATES(16000, 128), .queue_ms = ACCESS_QUEUE_MS, .latency_ms = 20},
    [ACCESS_AWFUL] = {RATES(2000, 2000), .queue_ms = ACCESS_QUEUE_MS, .latency_ms = 50,
                      .jitter_ms = 300, .loss_ppm = 10 * PERCENT},
};
