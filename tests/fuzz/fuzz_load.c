/*
 * The readers of `gossip load`, for libFuzzer. Each input is read with each set of options. A row
 * that comes out must be one that a node can take, and counting the faults must end, and must keep
 * the place of the first.
 */
#include <assert.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cmd/verbs/load/file.h"
#include "gossip/format/frame.h"

static bool go_on(void *)
{
    return true;
}

static void read_all(const struct load_source *source)
{
    static struct load_file file;
    off_t start = lseek(source->descriptor, 0, SEEK_SET);

    assert(start == 0);
    load_file_open(source, &file);
    for (struct json_values row; load_file_next(&file, &row); json_values_clear(&row)) {
        assert(!file.input.fault[0] && key_is_valid(row.key, strlen(row.key)));
        assert(!source->prefix || strncmp(row.key, source->prefix, strlen(source->prefix)) == 0);
        for (size_t i = 0; i < row.count; i++)
            assert(row.items[i].data && row.items[i].size <= GOSSIP_PAYLOAD_MAX);
    }
    if (file.input.fault[0]) {
        uint64_t line = file.input.number;

        load_file_count_faults(&file);
        assert(file.input.fault[0] && file.input.number == line && line > 0);
    }
    load_file_close(&file);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct load_source sources[] = {
        {.format = FORMAT_UNKNOWN},
        {.format = FORMAT_ENV},
        {.format = FORMAT_OBJECT, .prefix = "p/"},
        {.format = FORMAT_OBJECT, .encoding = ENCODING_BASE64_ALL},
        {.encoding = ENCODING_BASE64, .is_pipe = true},
        {.has_no_header = true},
    };
    int descriptor = memfd_create("input", MFD_CLOEXEC);
    ssize_t written = write(descriptor, data, size);

    assert(written == (ssize_t)size);
    for (size_t i = 0; i < sizeof(sources) / sizeof(*sources); i++) {
        struct load_source source = sources[i];

        source.descriptor = descriptor;
        source.names[LOAD_KEY] = "key";
        source.names[LOAD_VALUE] = "value";
        source.pause = go_on;
        read_all(&source);
    }
    close(descriptor);
    return 0;
}
