/*
 * For former.py: benchmark_former COUNT <cluster.key >archive
 */
#include <stdio.h>
#include <stdlib.h>

#include "tests/support/former.h"

static int put(void *file, const uint8_t *bytes, size_t size)
{
    return fwrite(bytes, 1, size, file) == size ? GOSSIP_OK : GOSSIP_ERR_IO;
}

int main(int argc, char **argv)
{
    char text[GOSSIP_IDENTITY_TEXT_MAX];
    struct gossip_cluster *cluster;

    if (argc != 2 || gossip_cluster_from_text(text, fread(text, 1, sizeof(text), stdin), &cluster,
                                              nullptr) < 0) {
        fputs("usage: benchmark_former COUNT <cluster.key >archive\n", stderr);
        return 2;
    }
    former_write(cluster, strtoul(argv[1], nullptr, 10), put, stdout);
    gossip_cluster_destroy(cluster);
    return fflush(stdout) != 0;
}
