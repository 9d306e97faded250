/* Keeps a copy of the values under "flag/", and prints it. Takes the options of `gossip node`. */
#include <err.h>
#include <gossip/server.h>
#include <gossip/view.h>
#include <jansson.h>
#define TEXT(data, size) json_stringn_nocheck((const char *)(data), size)

int main(int argc, char **argv)
{
    struct gossip_change change = {.size = sizeof(change)};
    char why[768] = "usage: flags --dir D --listen ADDR:PORT ...";
    struct gossip_server *server;
    struct gossip_view *view;
    json_t *flags = json_object();

    if (argc < 2 || gossip_server_open(argv + 1, why, sizeof(why), &server) < 0)
        errx(1, "%s", why);
    int got = gossip_view_open(gossip_server_node(server), "flag/", NULL, &view);
    while (got >= 0 && (got = gossip_server_run(server, -1)) == 1)
        while ((got = gossip_view_next(view, &change)) == 1)
            if (change.kind == GOSSIP_CHANGE_RESET)
                json_object_clear(flags);
            else if (change.kind == GOSSIP_CHANGE_KEY && change.data == NULL)
                json_object_del(flags, change.key);
            else if (change.kind == GOSSIP_CHANGE_KEY)
                json_object_set_new(flags, change.key, TEXT(change.data, change.data_size));
            else if (change.is_complete && json_dumpf(flags, stdout, 0) == 0)
                puts(""), fflush(stdout);
    errx(got < 0, "ends: %s", gossip_strerror(got)); /* A node may end at any moment. */
}
