/*
 * Access links by name: the lines that shops and laptops have.
 */
#ifndef GOSSIP_LAB_ACCESS_H
#define GOSSIP_LAB_ACCESS_H

#include "transport/virtual/virtual.h"

enum access_profile {
    ACCESS_LTE,
    ACCESS_WIFI,
    ACCESS_SATELLITE,
    ACCESS_2G,
    ACCESS_BUFFERBLOAT,
    ACCESS_ASYMMETRIC,
    ACCESS_AWFUL,
    ACCESS_PROFILES,
};

constexpr int ACCESS_QUEUE_MS = 200; /* Unless a profile or a script says otherwise. */
constexpr int ACCESS_KBIT = 125;     /* One kbit/s, in bytes a second. */

extern const char *const access_names[ACCESS_PROFILES];
extern const struct virtual_access access_profiles[ACCESS_PROFILES];

#endif
