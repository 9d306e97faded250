/*
 * Scripts of experiments: what is read of one that fits, and what is said of one that does not, by
 * its line, what was found there and what was expected.
 */
#include "cmd/base/args/command.h"
#include "cmd/base/text_file.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/local/stage_local.h"
#include "cmd/lab/sim/script/script.h"
#include "cmd/lab/sim/script/script_check.h"
#include "cmd/lab/sim/script/script_reader.h"

#include <ctype.h>
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#define BYTES(text) text, sizeof(text) - 1
#define A_STATEMENT                                                                                \
    "a statement: nodes, period, link, publish, load, partition, cut, heal, kill, stop, start, "   \
    "pause, resume, backup, restore, clone, skew, disk, put, delete, add, get, prune, leave, "     \
    "remove, "                                                                                     \
    "evict, renew, admit, take-floor, topology, power-loss, drift, absent-after, restorable, "     \
    "push, "                                                                                       \
    "exchange, persistence, fanout, choice, keep, program, run, config, reboot, nat, access, "     \
    "move, name, invite, gossip, restart, wait, slowdown or expect"
#define QUALITIES "down, up, latency, jitter, loss or queue"
#define A_LINE                                                                                     \
    "another node, off, a profile (lte, wifi, satellite, 2g, bufferbloat, asymmetric or awful), "  \
    "or " QUALITIES

static const struct {
    const char *text;
    size_t size;
    const char *error;
} bad[] = {
    {BYTES("nodes 2\nput n1 cart pen\n"),
     "2: found cart, expected another node, or a key in quotes, such as \"cart\""},
    {BYTES("nodes 2\nput n9 \"k\" \"v\" after r\n"), "2: found n9, expected a node: n1 n2"},
    {BYTES("nodes 2\nput * \"k\"\n"),
     "2: found the end of the line, expected a value in quotes, such as \"pen\""},
    {BYTES("nodes 2\nput n1 \"\" \"v\"\n"),
     "2: found \"\", expected a key: 1 to 256 bytes of UTF-8, without \\x00"},
    {BYTES("nodes 2\nget n1 \"a\\x00\"\n"),
     "2: found \"a\\\\x00\", expected a key: 1 to 256 bytes of UTF-8, without \\x00"},
    {BYTES("nodes 2\ndelete n1 \"\\xff\"\n"),
     "2: found \"\\\\xff\", expected a key: 1 to 256 bytes of UTF-8, without \\x00"},
    {BYTES("nodes 2\ndelete n1 \"k\" \"v\"\n"),
     "2: found \"v\", expected after READ, if-match READ, received-by N, or the end of the line"},
    {BYTES("nodes 2\ndelete n1 \"k\" complete\n"),
     "2: found complete, expected after READ, if-match READ, received-by N, or the end of the "
     "line"},
    {BYTES("nodes 2\nput n1 \"k\" \"v\" after r\n"),
     "2: found r, expected the name of an earlier read: get NODE \"KEY\" as NAME"},
    {BYTES("nodes 2\nget n1 \"j\" as r\ndelete n1 \"k\" after r\n"),
     "3: found r, a read of another key, expected a read of this key"},
    {BYTES("nodes 2\nget * \"k\"\n"), "2: found *, expected a node: n1 n2"},
    {BYTES("nodes 2\nget n1 n2 \"k\"\n"),
     "2: found n2, expected a key in quotes, such as \"cart\""},
    {BYTES("nodes 2\nget n1 \"k\" as 7\n"),
     "2: found 7, expected a name for a read: a letter, then letters, digits and . _ -, at most "
     "32, and no word of the language"},
    {BYTES("nodes 2\nevery 1s until 5s get n1 \"k\"\n"),
     "2: found every before get, expected it once"},
    {BYTES("nodes 2\nkill n1\nget n1 \"k\"\n"), "3: found n1, which does not run since line 2, "
                                                "expected one that runs: start or resume it first"},
    {BYTES("nodes 2\npause n1\nput n1 \"k\" \"v\"\n"),
     "3: found n1, which is paused since line 2, expected one that runs: start or resume it first"},
    {BYTES("nodes 2\nevery 1ms until 60s delete * \"k\"\n"),
     "2: found 120002 events up to here, expected at most 100000 in a script"},
    {BYTES("nodes 2\nexpect values * \"k\" within 1s\n"),
     "2: found within, expected none, newest, or values in quotes, such as \"pen\""},
    {BYTES("nodes 2\nexpect values * \"k\" newest \"a\" \"b\"\n"),
     "2: found \"b\", expected the end of the line"},
    {BYTES("nodes 2\nexpect same-values \"k\"\n"),
     "2: found \"k\", expected within, for, a node, or the end of the line"},
    {BYTES("nodes 2\nprune n1 5\n"),
     "2: found 5, expected another node, keep, older-than, or the end of the line"},
    {BYTES("nodes 2\nevict n1 by n1\n"),
     "2: found a node that evicts itself, expected another one, or leave"},
    {BYTES("nodes 2\nstop n2\nevict n1 by n2\n"),
     "3: found n2, which does not run, expected one that runs: start or resume it first"},
    {BYTES("nodes 2\nevery 1s until 2s leave n1\n"),
     "2: found every before leave, expected it once"},
    {BYTES("nodes 2\nleave n1\nabsent-after 1s\n"),
     "3: found absent-after, expected it before all that happens"},
    {BYTES("nodes 2\nexpect member n1 gone\n"),
     "2: found gone, expected active, alive, heard, silent, left, evicted or unknown"},
    {BYTES("nodes 2\npush maybe\n"), "2: found maybe, expected on or off"},
    {BYTES("nodes 2\nkill n1\npush off\n"), "3: found push, expected it before all that happens"},
    {BYTES("nodes 2\nevery 1s for 2s fanout 2\n"),
     "2: found every before fanout, expected it once"},
    {BYTES("nodes 2\nchoice best\n"),
     "2: found best, expected random, round-robin, least-recent or most-reliable"},
    {BYTES("nodes 2\nkeep 0\n"),
     "2: found 0, expected all, 1 to 100000 events, a time such as 30s, or a size such as 64KiB"},
    {BYTES("nodes 2\nprogram \" \"\n"),
     "2: found \" \", expected a command: UTF-8, not empty, and without \\x00"},
    {BYTES("nodes 2\nrun n1\n"), "2: found the end of the line, expected another node, or a "
                                 "command in quotes, such as \"./service\""},
    {BYTES("nodes 2 down n1\nrun n1 \"x\"\n"),
     "2: found n1, which does not run, expected one that runs: start or resume it first"},
    {BYTES("nodes 2\nexpect output * \"x\" 17\n"),
     "2: found 17, expected same, or what it prints in quotes, such as \"17\""},
    {BYTES("nodes 2\nget n1 \"k\\#\"\n"),
     "2: found \"k\\\\#\", expected a text without \\#, \\@ and "
     "\\{N}: only publish, put, delete and run take them"},
    {BYTES("nodes 2\npublish n1 \"\\#\\#\\#\\#\\#\\#\\#\\#\\#\"\n"),
     "2: found more than 8 of \\# and \\{N} in a text, expected fewer"},
    {BYTES("nodes 2\npublish n1 \"\\{0}\"\n"),
     "2: found a backslash in a text, expected one of \\\" \\\\ \\n \\t \\xNN \\# \\@ \\{N}"},
    {BYTES("nodes 3\nload 5/s until +0s\n"),
     "2: found 0s, expected until when, a time such as 500ms, 10s, 2m or 1h, at most 400d, and not "
     "0"},
    {BYTES("nodes 3\nat 9599h load 5/h until +2h\n"),
     "2: found a script that may take longer, expected at most 400d"},
    {BYTES(""), "1: found the end of the file, expected nodes as the first statement"},
    {BYTES("\n\n# nothing\n"),
     "3: found the end of the file, expected nodes as the first statement"},
    {BYTES("at 1s publish n1\n"), "1: found at, expected nodes as the first statement"},
    {BYTES("frobnicate\n"), "1: found frobnicate, expected " A_STATEMENT},
    {BYTES("nodes\n"), "1: found the end of the line, expected a name for a node: a letter, then "
                       "letters, digits and . _ -, at most 32, and no word of the language"},
    {BYTES("nodes 0\n"), "1: found 0, expected how many nodes, a number from 1 to 300"},
    {BYTES("nodes 2\nat any 5s kill n1\n"),
     "2: found 5s, expected the longest pause, such as +20s"},
    {BYTES("nodes 301\n"), "1: found 301, expected how many nodes, a number from 1 to 300"},
    {BYTES("nodes 99999999999999999999\n"),
     "1: found 99999999999999999999, expected how many nodes, a number from 1 to 300"},
    {BYTES("nodes n1 n1\n"), "1: found n1, expected a name that no other node has"},
    {BYTES("nodes n1 n2,n3\n"),
     "1: found n2,n3, expected a name for a node: a letter, then letters, digits and . _ -, at "
     "most 32, and no word of the language"},
    {BYTES("nodes n1-n5\n"), "1: found n1-n5, expected how many nodes (5 makes n1 to n5), their "
                             "names, or a range such as n1..n5"},
    {BYTES("nodes a web3..web1\n"),
     "1: found web3..web1, expected how many nodes (5 makes n1 to n5), "
     "their names, or a range such as n1..n5"},
    {BYTES("nodes 1x\n"), "1: found 1x, expected how many nodes, a number from 1 to 300"},
    {BYTES("nodes kill\n"), "1: found kill, expected a name for a node: a letter, then letters, "
                            "digits and . _ -, at most 32, and no word of the language"},
    {BYTES("nodes n1 until\n"),
     "1: found until, expected a name for a node: a letter, then letters, digits and . _ -, at "
     "most 32, and no word of the language"},
    {BYTES("nodes aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\n"),
     "1: found aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, expected a name for a node: a letter, then "
     "letters, digits and . _ -, at most 32, and no word of the language"},
    {BYTES("nodes 3 down n4\n"), "1: found n4, expected a node: n1 n2 n3"},
    {BYTES("nodes 3 down\n"), "1: found the end of the line, expected a node: n1 n2 n3"},
    {BYTES("nodes 3\nnodes 3\n"), "2: found nodes again, expected it once, as the first statement"},
    {BYTES("period 1s\nkill n1\n"), "2: found kill, expected nodes as the first statement"},
    {BYTES("nodes 3\nperiod 1ms\n"),
     "2: found 1ms, expected the time between exchanges, a time from 10ms to 60000ms"},
    {BYTES("nodes 3\nperiod 2h\n"),
     "2: found 2h, expected the time between exchanges, a time from 10ms to 60000ms"},
    {BYTES("nodes 3\nkill n1\nperiod 1s\n"),
     "3: found period, expected it before all that happens"},
    {BYTES("nodes 3\nat 1s period 1s\n"), "2: found period at a time, expected it without one"},
    {BYTES("nodes 3\nKILLS n1\n"), "2: found KILLS, expected " A_STATEMENT},
    {BYTES("nodes 3\nkill\n"), "2: found the end of the line, expected a node: n1 n2 n3"},
    {BYTES("nodes 3\nkill n4\n"), "2: found n4, expected a node: n1 n2 n3"},
    {BYTES("nodes 3\nkill n1 n1\n"), "2: found n1, expected each node once"},
    {BYTES("nodes 3\nkill n1, n2\n"), "2: found n1,, expected a node: n1 n2 n3"},
    {BYTES("nodes 3\nkill n1\nkill n1\n"),
     "3: found n1, which does not run since line 2, expected one that runs or is paused"},
    {BYTES("nodes 3\nstart n1\n"),
     "2: found n1, which runs, expected one that does not run: stop or kill it first"},
    {BYTES("nodes 3\nresume n1\n"), "2: found n1, which runs, expected one that is paused"},
    {BYTES("nodes 3\nkill n2\n\nat 1s publish n2\n"),
     "4: found n2, which does not run since line 2, expected one that runs: start or resume it "
     "first"},
    {BYTES("nodes 3\nat 5s kill n1\nat 3s start n1\n"),
     "3: found at 3s, expected a time from 5s on, where the lines before may end"},
    {BYTES("nodes 3\nat -5s kill n1\n"),
     "2: found -5s, expected when, a time such as 500ms, 10s, 2m or 1h, at most 400d"},
    {BYTES("nodes 3\nat 5 s s kill n1\n"), "2: found s, expected " A_STATEMENT},
    {BYTES("nodes 3\nat 500d kill n1\n"),
     "2: found 500d, expected when, a time such as 500ms, 10s, 2m or 1h, at most 400d"},
    {BYTES("nodes 3\nat 1.5ms kill n1\n"),
     "2: found 1.5ms, expected when, a time such as 500ms, 10s, 2m or 1h, at most 400d"},
    {BYTES("nodes 3\nat 99999999999999999999s kill n1\n"),
     "2: found 99999999999999999999s, expected when, a time such as 500ms, 10s, 2m or 1h, at most "
     "400d"},
    {BYTES("nodes 3\nat 401d kill n1\n"),
     "2: found 401d, expected when, a time such as 500ms, 10s, 2m or 1h, at most 400d"},
    {BYTES("nodes 3\nat\n"), "2: found the end of the line, expected when, a time such as 500ms, "
                             "10s, 2m or 1h, at most 400d"},
    {BYTES("nodes 3\nat 5s\n"),
     "2: found a time and the end of the file, expected a statement for it"},
    {BYTES("nodes 3\nat 5s\nat 6s kill n1\n"),
     "3: found a second time, expected a statement for that of line 2"},
    {BYTES("nodes 3\nat 5s\n\nat 6s\n"),
     "4: found a second time, expected a statement for that of line 2"},
    {BYTES("nodes 3\nat 9599h\nkill n1\nat +2h start n1\n"),
     "4: found a script that may take longer, expected at most 400d"},
    {BYTES("nodes 3\nevery 1s kill n1\n"), "2: found kill, expected until"},
    {BYTES("nodes 3\nevery 0s until 5s kill n1\n"),
     "2: found 0s, expected how often, a time such as 500ms, 10s, 2m or 1h, at most 400d, and not "
     "0"},
    {BYTES("nodes 3\nat 5s every 1s until 3s kill n1\n"),
     "2: found until 3s, expected a time from 5s on, where it begins"},
    {BYTES("nodes 3\nevery 1s until 5s expect converged\n"),
     "2: found every before expect, expected it once"},
    {BYTES("nodes 3\nevery 1s until 5s\n"), "2: found the end of the line, expected " A_STATEMENT},
    {BYTES("nodes 3\nevery 1s until 5s nodes 3\n"),
     "2: found nodes again, expected it once, as the first statement"},
    {BYTES("nodes 3\nevery 1ms until 1d kill n1\n"),
     "2: found what happens 86400001 times, expected at most 100000"},
    {BYTES("nodes 3\npublish n1 hello\n"),
     "2: found hello, expected a text such as \"hello\", how many events, or a node"},
    {BYTES("nodes 3\npublish n1 \"hello\n"),
     "2: found the end of the line in a text, expected \" behind it"},
    {BYTES("nodes 3\npublish n1 \"a\\q\"\n"),
     "2: found a backslash in a text, expected one of \\\" \\\\ \\n \\t \\xNN \\# \\@ \\{N}"},
    {BYTES("nodes 3\npublish n1 0\n"),
     "2: found 0, expected how many events, a number from 1 to 100000"},
    {BYTES("nodes 3\npublish n1 100001\n"),
     "2: found 100001, expected how many events, a number from 1 to 100000"},
    {BYTES("nodes 3\npublish n1 60000\npublish n2 60000\n"),
     "3: found 120000 events up to here, expected at most 100000 in a script"},
    {BYTES("nodes 3\npublish n1 1 of 0B\n"),
     "2: found 0B, expected a size such as 100B or 4KiB, from 1 to 65536 bytes"},
    {BYTES("nodes 3\npublish n1 of 1GiB\n"),
     "2: found 1GiB, expected a size such as 100B or 4KiB, from 1 to 65536 bytes"},
    {BYTES("nodes 3\npublish n1 \"a\" \"b\"\n"),
     "2: found \"b\", expected received-by N, or the end of the line"},
    {BYTES("nodes 3\npublish\n"), "2: found the end of the line, expected a node: n1 n2 n3"},
    {BYTES("nodes 3\nload 20 until 5s\n"),
     "2: found 20, expected how many events in a time, such as 20/s or 5/m, from 1 to 1000"},
    {BYTES("nodes 3\nload 0/s until 5s\n"),
     "2: found 0/s, expected how many events in a time, such as 20/s or 5/m, from 1 to 1000"},
    {BYTES("nodes 3\nload 20/s\n"), "2: found the end of the line, expected until"},
    {BYTES("nodes 3\nload 1001/s until 5s\n"),
     "2: found 1001/s, expected how many events in a time, such as 20/s or 5/m, from 1 to 1000"},
    {BYTES("nodes 3\nload 1000/s until 1h\n"),
     "2: found 3600001 events up to here, expected at most 100000 in a script"},
    {BYTES("nodes 3\nload 5/s on n9 until 5s\n"), "2: found n9, expected a node: n1 n2 n3"},
    {BYTES("nodes 3\npartition n1 n2\n"),
     "2: found one part, expected two or more with | between them"},
    {BYTES("nodes 3\npartition n1 | n2\n"),
     "2: found no part for n3, expected every node in one: write * for all others"},
    {BYTES("nodes 3\npartition n1 n2 | n2 n3\n"),
     "2: found n2 in two parts, expected each node in one"},
    {BYTES("nodes 3\npartition * | n1\n"), "2: found n1 in two parts, expected each node in one"},
    {BYTES("nodes 3\npartition n1 | n2 n3 | *\n"),
     "2: found *, expected a part with a node in it: all are in another"},
    {BYTES("nodes 3\npartition | n1\n"), "2: found |, expected a node: n1 n2 n3"},
    {BYTES("nodes 3\npartition n1 n2 | n3 |\n"),
     "2: found the end of the line, expected a node: n1 n2 n3"},
    {BYTES("nodes 3\npartition n1 -> n2\n"), "2: found ->, expected a node, or |"},
    {BYTES("nodes 3\ncut n1\n"), "2: found the end of the line, expected -> or <->"},
    {BYTES("nodes 3\ncut n1 n2\n"), "2: found the end of the line, expected -> or <->"},
    {BYTES("nodes 3\ncut n1 -> n9\n"), "2: found n9, expected a node: n1 n2 n3"},
    {BYTES("nodes 3\ncut n1 -> n2 n3 n4\n"), "2: found n4, expected the end of the line"},
    {BYTES("nodes 3\ncut n1 -->n2\n"), "2: found -, expected -> or <->"},
    {BYTES("nodes 3\nheal n1\n"), "2: found the end of the line, expected -> or <->"},
    {BYTES("nodes 3\nlink\n"), "2: found the end of the line, expected two sides such as * -> *, "
                               "or latency, jitter, loss, duplicate, reorder or bandwidth"},
    {BYTES("nodes 3\nlink loss 5\n"),
     "2: found 5, expected a share from 0% to 100%, such as 5% or 0.5%"},
    {BYTES("nodes 3\nlink loss 101%\n"),
     "2: found 101%, expected a share from 0% to 100%, such as 5% or 0.5%"},
    {BYTES("nodes 3\nlink loss -1%\n"),
     "2: found -1%, expected a share from 0% to 100%, such as 5% or 0.5%"},
    {BYTES("nodes 3\nlink loss 5% loss 6%\n"),
     "2: found loss, expected latency, jitter, loss, duplicate, reorder or bandwidth, each once"},
    {BYTES("nodes 3\nlink latency 2m\n"),
     "2: found 2m, expected latency, a time from 0ms to 60000ms"},
    {BYTES("nodes 3\nlink speed 5\n"), "2: found speed, expected two sides such as * -> *, or "
                                       "latency, jitter, loss, duplicate, reorder or bandwidth"},
    {BYTES("nodes 3\nlink n1 -> n2\n"), "2: found the end of the line, expected latency, jitter, "
                                        "loss, duplicate, reorder or bandwidth, each once"},
    {BYTES("nodes 3\nlink n1 latency 5ms\n"), "2: found latency, expected another node, -> or <->"},
    {BYTES("nodes 3\naccess n1\n"), "2: found the end of the line, expected " A_LINE},
    {BYTES("nodes 3\naccess n1 5g\n"), "2: found 5g, expected " A_LINE},
    {BYTES("nodes 3\naccess lte\n"), "2: found lte, expected a node: n1 n2 n3"},
    {BYTES("nodes 3\naccess n1 off up 1Mbit/s\n"), "2: found up, expected the end of the line"},
    {BYTES("nodes 3\naccess n1 lte wifi\n"), "2: found wifi, expected "
                                             "shared, " QUALITIES ", each once"},
    {BYTES("nodes 3\naccess n1 up 1Mbit/s up 2Mbit/s\n"), "2: found up, expected "
                                                          "shared, " QUALITIES ", each once"},
    {BYTES("nodes 3\naccess n1 down 0kbit/s\n"),
     "2: found 0kbit/s, expected a bandwidth such as 64KiB/s or 2Mbit/s, from 1B/s to 1024MiB/s"},
    {BYTES("nodes 3\naccess n1 queue 0ms\n"),
     "2: found 0ms, expected the queue, a time from 1ms to 60000ms"},
    {BYTES("nodes 3\naccess n1 loss 101%\n"),
     "2: found 101%, expected a share from 0% to 100%, such as 5% or 0.5%"},
    {BYTES("nodes 3\nbackup n1\n"),
     "2: found n1, which runs, expected one that does not run: stop or kill it first"},
    {BYTES("nodes 3\nstop n1\nrestore n1\n"),
     "3: found n1, of which there is no backup, expected one that a line before backs up"},
    {BYTES("nodes 3\nstop n1\nclone n1\n"), "3: found the end of the line, expected as"},
    {BYTES("nodes 3\nstop n1\nclone n1 as n2\n"),
     "3: found n2, expected a name that no other node has"},
    {BYTES("nodes 3\nclone n1 as n4\n"),
     "2: found n1, which runs, expected one that does not run: stop or kill it first"},
    {BYTES("nodes 3\nstop n1\nbackup n1\nrestore n1 disk\n"),
     "4: found disk, expected the end of the line"},
    {BYTES("nodes 3\nskew n1\n"),
     "2: found the end of the line, expected another node, or how far its clock is off, a time "
     "such as 500ms, 10s, 2m or 1h, at most 400d"},
    {BYTES("nodes 3\nskew n1 --5s\n"), "2: found -5s, expected another node, or how far its clock "
                                       "is off, a time such as 500ms, 10s, 2m or 1h, at most 400d"},
    {BYTES("nodes 3\ndisk n1\n"),
     "2: found the end of the line, expected another node, or full, slow, fail or ok"},
    {BYTES("nodes 3\ndisk n1 broken\n"),
     "2: found broken, expected another node, or full, slow, fail or ok"},
    {BYTES("nodes 3\ndisk n1 slow\n"),
     "2: found the end of the line, expected how long a sync takes, a time from 1ms to 60000ms"},
    {BYTES("nodes 3\ndisk n1 fail rename\n"), "2: found rename, expected the end of the line"},
    {BYTES("nodes 3\nexpect\n"),
     "2: found the end of the line, expected converged, no-loss, no-duplicates, causal, monotonic, "
     "clock, relation, events, deliveries, concurrent, values, sum, same-values, pruned, member, "
     "latency, datagrams, output, exit, ready, healthy, store, sent or refused"},
    {BYTES("nodes 3\nexpect happiness\n"),
     "2: found happiness, expected converged, no-loss, no-duplicates, causal, monotonic, clock, "
     "relation, events, deliveries, concurrent, values, sum, same-values, pruned, member, latency, "
     "datagrams, output, exit, ready, healthy, store, sent or refused"},
    {BYTES("nodes 3\nexpect converged in 5s\n"),
     "2: found in, expected within, for, a node, or the end of the line"},
    {BYTES("nodes 3\nexpect converged within\n"),
     "2: found the end of the line, expected within how long, a time such as 500ms, 10s, 2m or 1h, "
     "at most 400d, and not 0"},
    {BYTES("nodes 3\nexpect causal within 5s\n"),
     "2: found within, expected the end of the line: what was seen once does not go away"},
    {BYTES("nodes 3\nexpect clock n1\n"),
     "2: found the end of the line, expected a clock such as {n1:1}"},
    {BYTES("nodes 3\nexpect clock n1 {n1:1\n"),
     "2: found the end of the line in a clock, expected } behind it"},
    {BYTES("nodes 3\nexpect clock n1 {n9:1}\n"),
     "2: found n9:1, expected in a clock a node and how many of its events, such as n1:1"},
    {BYTES("nodes 3\nexpect clock n1 {n1}\n"),
     "2: found n1, expected in a clock a node and how many of its events, such as n1:1"},
    {BYTES("nodes 3\nexpect clock n1 {n1:1 n1:2}\n"),
     "2: found n1:2, expected each node once in a clock"},
    {BYTES("nodes 3\nexpect clock n1 {n1:1,,n2=1}\n"),
     "2: found n2=1, expected in a clock a node and how many of its events, such as n1:1"},
    {BYTES("nodes 3\nexpect clock n1 n1:1}\n"), "2: found }, expected a clock to begin with {"},
    {BYTES("nodes 3\nexpect relation n1:1 n2:1\n"),
     "2: found the end of the line, expected before, after, equal or concurrent"},
    {BYTES("nodes 3\nexpect relation n1:1 n2 before\n"),
     "2: found n2, expected an event such as n1:1, or n1'2:1 of its second epoch"},
    {BYTES("nodes 3\nexpect relation n1:0 n2:1 before\n"),
     "2: found n1:0, expected an event such as n1:1, or n1'2:1 of its second epoch"},
    {BYTES("nodes 3\nexpect relation n1:1 n2:1 beside\n"),
     "2: found beside, expected before, after, equal or concurrent"},
    {BYTES("nodes 3\nexpect relation n1'0:1 n2:1 before\n"),
     "2: found n1'0:1, expected an event such as n1:1, or n1'2:1 of its second epoch"},
    {BYTES("nodes 3\nexpect events n1\n"), "2: found the end of the line, expected another node, "
                                           ">=, <= or how many, a number from 0 to 1000000000"},
    {BYTES("nodes 3\nexpect events n1 > 3\n"),
     "2: found >, expected another node, >=, <= or how many, a number from 0 to 1000000000"},
    {BYTES("nodes 3\nexpect deliveries 3\n"), "2: found 3, expected a node: n1 n2 n3"},
    {BYTES("nodes 3\nexpect concurrent many\n"),
     "2: found many, expected >=, <= or how many pairs, a number from 0 to 1000000000"},
    {BYTES("nodes 3\nexpect exit n1 256\n"),
     "2: found 256, expected another node, or an exit code, a number from 0 to 255"},
    {BYTES("nodes 3\nexpect no-loss n7\n"),
     "2: found n7, expected within, for, a node, or the end of the line"},
    {BYTES("nodes 3\nat 1s expect converged within 10s\nat 5s kill n1\n"),
     "3: found at 5s, expected a time from 11s on, where the lines before may end"},
    {BYTES("nodes 3\nexpect converged within 401d\n"),
     "2: found 401d, expected within how long, a time such as 500ms, 10s, 2m or 1h, at most 400d, "
     "and not 0"},
    {BYTES("nodes 3\nkill n1 # not any more\nkill n1\n"),
     "3: found n1, which does not run since line 2, expected one that runs or is paused"},
    {BYTES("nodes 3\n\000\n"), "2: found the byte 0x00, expected text"},
    {BYTES("nodes 3\nkill n1\000\n"), "2: found the byte 0x00, expected text"},
    {BYTES("nodes 3\nkill \033[31mn1\n"), "2: found the byte 0x1b, expected text"},
    {BYTES("nodes 3\npublish n1 \"\377\"\n"),
     "2: found bytes that are not UTF-8, expected text: save the file as UTF-8"},
    {BYTES("\177ELF\002\001\001\n"), "1: found the byte 0x02, expected text"},
    {BYTES("\357\273\277nodes 3\n"),
     "1: found U+FEFF (byte-order mark), expected nothing: remove it"},
    {BYTES("nodes 3\nkill n1\015\015\n"), "2: found the byte 0x0d, expected text: end lines with "
                                          "LF or CRLF, not a carriage return alone"},
    {BYTES("nodes 3\nkill n1 \303\251\n"), "2: found \\xc3\\xa9, expected the end of the line"},
    {BYTES("{ \"nodes\": 3 }\n"), "1: found { \"nodes\": 3 }, expected " A_STATEMENT},
};

static void test_bad(void **)
{
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        struct explanation explanation = {};
        char expected[sizeof(explanation.text)];
        struct script script;

        snprintf(expected, sizeof(expected), "x.lab:%s", bad[i].error);
        if (script_read(&script, "x.lab", bad[i].text, bad[i].size, &explanation))
            fail_msg("script %zu was taken: %s", i, bad[i].text);
        assert_string_equal(explanation.text, expected);
        script_clear(&script);
    }
}

static void refuse(const char *text, size_t size, const char *expected)
{
    struct explanation explanation = {};
    struct script script;

    assert_false(script_read(&script, "x.lab", text, size, &explanation));
    assert_string_equal(explanation.text, expected);
    script_clear(&script);
}

/* What is too long is refused before anybody looks at it. */
static void test_too_long(void **)
{
    const size_t size = SCRIPT_SIZE_MAX + 1;
    char *text = room_new(size);
    size_t used;

    memset(text, ' ', size);
    refuse(text, size, "x.lab:1: found a file of 1048577 bytes, expected at most 1048576");
    refuse(text, 5000, "x.lab:1: found a line of 5000 bytes, expected at most 4096");
    used = (size_t)sprintf(text, "nodes 3\nkill");
    for (unsigned i = 0; i < 600; i++)
        used += (size_t)sprintf(text + used, " n1");
    refuse(text, used, "x.lab:2: found more than 512 words, expected the end of the line");
    used = (size_t)sprintf(text, "nodes 3\n");
    for (unsigned i = 0; i < 10000; i++)
        used += (size_t)sprintf(text + used, "heal\n");
    refuse(text, used, "x.lab:10001: found one statement more than 10000, expected no more");
    free(text);
}

/* However a script is cut off or mangled, it is read or refused with its name and a line. */
static void test_cut_off(void **)
{
    static const char whole[] = "nodes a b c down c\nperiod 500ms\nlink a -> * loss 5%\n"
                                "at 1s every 2s until 9s publish a b \"x\\x41\" # no\n"
                                "at 10s\npartition a | *\nload 5/s of 1KiB on * until 20s\n"
                                "expect clock a {a:1 b'2:3} within 5s\nat 30s skew a -5s\n";

    for (size_t i = 0; i < sizeof(whole); i++) {
        for (unsigned byte = 0; byte < 256; byte += i % 7 == 0 ? 1 : 51) {
            struct explanation explanation = {};
            char text[sizeof(whole)];
            struct script script;
            unsigned line;
            size_t size = byte == 0 ? i : sizeof(whole) - 1;

            memcpy(text, whole, sizeof(whole));
            if (i < sizeof(whole) - 1 && byte > 0)
                text[i] = (char)byte;
            if (!script_read(&script, "x.lab", text, size, &explanation))
                assert_int_equal(sscanf(explanation.text, "x.lab:%u: found ", &line), 1);
            script_clear(&script);
        }
    }
}

static void read_good(const char *text, struct script *ret_script)
{
    struct explanation explanation = {};

    if (!script_read(ret_script, "x.lab", text, strlen(text), &explanation))
        fail_msg("%s", explanation.text);
}

static void test_access(void **)
{
    static const struct {
        const char *text;
        unsigned nodes;
        struct virtual_access access;
    } cases[] = {
        {"access a off", 1, {}},
        {"access a b up 1Mbit/s", 2, {.up = 125000, .queue_ms = 200}},
        {"access * loss 1% queue 2s jitter 3ms latency 4ms up 5kB/s down 6kB/s",
         3,
         {6000, 5000, 2000, 4, 3, 10000}},
        {"access a 2G for 5s", 1, {12500, 5000, 1000, 300, 200, 20000}},
        {"access a lte up 1Mbit/s", 1, {1250000, 125000, 200, 30, 30, 5000}},
        {"access wifi wifi", 1, {625000, 625000, 200, 3, 30, 20000, 1000, 100}},
        {"access wifi a satellite", 2, {1250000, 125000, 200, 300, 0, 5000}},
        {"access a bufferbloat", 1, {1000000, 125000, 2000, 15}},
        {"access a asymmetric", 1, {2000000, 16000, 200, 20}},
        {"access a awful", 1, {250000, 250000, 200, 50, 300, 100000}},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct script script;
        const struct statement *statement;
        char text[128];

        snprintf(text, sizeof(text), "nodes a b wifi\n%s\n", cases[i].text);
        read_good(text, &script);
        statement = &script.statements[1];
        assert_int_equal(statement->kind, STATEMENT_ACCESS);
        assert_int_equal(node_set_count(statement->nodes), cases[i].nodes);
        assert_memory_equal(&statement->access, &cases[i].access, sizeof(cases[i].access));
        script_clear(&script);
    }
}

static void test_nodes(void **)
{
    struct script script;
    char names[64];

    read_good("# first a word\n\nnodes 3 down n2 # then nodes\n", &script);
    assert_int_equal(script.node_count, 3);
    assert_string_equal(script.nodes[2].name, "n3");
    assert_true(script.nodes[1].is_down);
    assert_false(script.nodes[0].is_down);
    assert_int_equal(script.statements[0].line, 3);
    assert_int_equal(script.period_ms, 1000);
    script_clear(&script);
    read_good("nodes cart inventory-2 x.y_z\nperiod 50ms\nstop cart\nclone cart as cart-2\n",
              &script);
    script_names(&script, (struct node_set){{0x9}}, names, sizeof(names));
    assert_string_equal(names, "cart cart-2");
    assert_true(script.nodes[3].is_copy);
    assert_int_equal(script.period_ms, 50);
    script_clear(&script);
}

static void test_times(void **)
{
    struct script script;
    const struct statement *statements;

    read_good("nodes 3\n"
              "at 1s every 500ms until 2m kill *\n"
              "at +1h expect converged within 10\n"
              "at 2h\n"
              "  heal\n"
              "expect causal\n",
              &script);
    statements = script.statements;
    assert_int_equal(script.count, 5);
    assert_true(statements[1].is_at && !statements[1].is_relative);
    assert_int_equal(statements[1].at_ms, 1000);
    assert_int_equal(statements[1].every_ms, 500);
    assert_int_equal(statements[1].until_ms, 120000);
    assert_true(statements[2].is_relative);
    assert_int_equal(statements[2].at_ms, 3600000);
    assert_int_equal(statements[2].within_ms, 10000);
    assert_int_equal(statements[3].line, 5);
    assert_int_equal(statements[3].at_ms, 7200000);
    assert_false(statements[4].is_at);
    assert_int_equal(script.end_ms, 7200000);
    script_clear(&script);
    /* So long, from wherever in time it begins: after a wait, nobody knows. */
    read_good("nodes 3\n"
              "at 1s every 500ms until +2s publish n1\n"
              "expect converged within 1m\n"
              "load 5/s until +10s\n",
              &script);
    statements = script.statements;
    assert_true(statements[1].is_lasting && statements[3].is_lasting);
    assert_int_equal(statements[1].until_ms, 2000);
    assert_int_equal(statements[3].until_ms, 10000);
    assert_int_equal(script.end_ms, 71000);
    script_clear(&script);
}

static void add_bad(struct script *script, const char *line, const char *expected)
{
    struct explanation explanation = {};
    char *text = strdup(script->text);
    size_t count = script->count;
    unsigned node_count = script->node_count;
    uint64_t end_ms = script->end_ms;

    assert_non_null(text);
    assert_false(script_add(script, line, &explanation));
    assert_string_equal(explanation.text, expected);
    assert_string_equal(script->text, text);
    assert_int_equal(script->size, strlen(text));
    assert_int_equal(script->count, count);
    assert_int_equal(script->node_count, node_count);
    assert_int_equal(script->end_ms, end_ms);
    free(text);
}

static void add_good(struct script *script, const char *line)
{
    struct explanation explanation = {};

    if (!script_add(script, line, &explanation))
        fail_msg("%s", explanation.text);
}

/* Line by line, a script is the same as all at once; a line that does not fit leaves it as it was.
 */
static void test_line_by_line(void **)
{
    struct explanation explanation = {};
    struct script script;
    struct script again;
    char words[64];

    read_good("# by hand\nnodes 2\n", &script);
    add_good(&script, "at +1s stop n2  # 1.000 s");
    add_bad(&script, "at +1s kill n2",
            "x.lab:4: found n2, which does not run since line 3, expected one that runs or is "
            "paused");
    script.by_hand = true;
    add_bad(&script, "at +1s kill n2",
            "found n2, which does not run since line 3, expected one that runs or is paused");
    add_bad(&script, "at +1s kill n9", "found n9, expected a node: n1 n2");
    add_bad(&script, "at +1s period 2s", "found period at a time, expected it without one");
    add_bad(&script, "at +1s clone n2 as n3 n4", "found n4, expected the end of the line");
    add_bad(&script, "at +1s expect converged within 400d",
            "found a script that may take longer, expected at most 400d");
    add_bad(&script, "at +1s", "found no statement, expected one");
    add_bad(&script, "", "found no statement, expected one");
    add_bad(&script, "kill n1\nkill n1", "found the byte 0x0a, expected text");
    add_bad(&script, "publish n1 \"", "found the end of the line in a text, expected \" behind it");
    assert_false(script_check_place(&script, "there", 0, &explanation));
    assert_string_equal(explanation.text,
                        "found nodes, which needs processes, expected what --on there can "
                        "do");
    add_good(&script, "at +1s clone n2 as n3");
    script_take_back(&script);
    assert_int_equal(script.node_count, 2);
    add_good(&script, "at +1s clone n2 as n3");
    add_good(&script, "at +1s start n3");
    add_good(&script, "at +1s expect converged within 1m");
    assert_int_equal(script.end_ms, 64000);
    script_take_back(&script);
    add_good(&script, "at +1s publish n1 \"a\"");
    assert_string_equal(script.text, "# by hand\nnodes 2\nat +1s stop n2  # 1.000 s\n"
                                     "at +1s clone n2 as n3\nat +1s start n3\n"
                                     "at +1s publish n1 \"a\"\n");
    assert_int_equal(script.statements[4].line, 6);
    script_words(&script, &script.statements[4], words, sizeof(words));
    assert_string_equal(words, "publish n1 \"a\"");
    read_good(script.text, &again);
    assert_int_equal(again.count, script.count);
    assert_int_equal(again.node_count, script.node_count);
    assert_int_equal(again.end_ms, script.end_ms);
    script_clear(&again);
    script_clear(&script);
}

/* What is waited for is mostly there at once. So the limit holds for each wait, not for their
 * sum, and an experiment by hand can wait as often as its user likes. */
static void test_many_waits(void **)
{
    struct script script;
    struct script again;

    read_good("nodes 2\n", &script);
    script.by_hand = true;
    for (int i = 0; i < 100; i++)
        add_good(&script, "at +1s expect converged within 20d");
    add_bad(&script, "at +1s expect converged within 400d",
            "found a script that may take longer, expected at most 400d");
    add_good(&script, "at +1s load 1/h until +9599h");
    add_bad(&script, "at +1s load 1/h until +400d",
            "found a script that may take longer, expected at most 400d");
    read_good(script.text, &again);
    assert_int_equal(again.end_ms, script.end_ms);
    assert_int_equal(script.end_ms, (UINT64_C(3600) * (100 * 20 * 24 + 9599) + 101) * 1000);
    script_clear(&again);
    script_clear(&script);
}

/* An experiment by hand can be up for days, and its script still fits in one. */
static void test_long_pauses(void **)
{
    struct script script;
    struct script again;

    read_good("nodes 2\n", &script);
    script.by_hand = true;
    for (int i = 0; i < 50; i++) {
        char line[64];

        snprintf(line, sizeof(line), "at +%dms publish n1", (int)script_pause(&script, 36000001));
        add_good(&script, line);
    }
    assert_int_equal(script.statements[2].at_ms, 36000001);
    assert_int_equal(script.end_ms, 23 * 3600 * 1000);
    add_good(&script, "at +0ms expect converged within 1h");
    read_good(script.text, &again);
    script_clear(&again);
    script_clear(&script);
}

static void test_what(void **)
{
    struct script script;
    const struct statement *at;

    read_good("nodes 3\n"
              "link * -> n2 latency 20ms jitter 1s loss 0.25% duplicate 100%\n"
              "publish n1 \"a # \\\"b\\\" \\xC3\\xA9z\\n\"# text\n"
              "publish n1 n3 7 of 4KiB\n"
              "load 90/m of 10B on n1 until 5s\n"
              "cut n1 n2<->n3\n"
              "skew n1 -300ms\n"
              "disk n2 full 4KiB\n"
              "expect clock n2'3:4 {n1:2, n3'2:5}\n"
              "expect deliveries n1 n2 >= 12\n"
              "expect relation n1:1 n2:2 concurrent within 5s\n"
              "partition n2 | *\n",
              &script);
    at = &script.statements[1];
    assert_int_equal(at->kind, STATEMENT_LINK);
    assert_int_equal(at->nodes.words[0], 7);
    assert_int_equal(at->others.words[0], 2);
    assert_int_equal(at->link.latency_ms, 20);
    assert_int_equal(at->link.jitter_ms, 1000);
    assert_int_equal(at->link.loss_ppm, 2500);
    assert_int_equal(at->link.duplicate_ppm, 1000000);
    at++;
    assert_int_equal(at->size, 12);
    assert_string_equal(at->text, "a # \"b\" \303\251z\n");
    at++;
    assert_int_equal(at->nodes.words[0], 5);
    assert_int_equal(at->number, 7);
    assert_int_equal(at->size, 4096);
    at++;
    assert_int_equal(at->number, 90);
    assert_int_equal(at->time_ms, 60000);
    assert_int_equal(at->nodes.words[0], 1);
    at++;
    assert_true(at->is_both_ways);
    assert_int_equal(at->nodes.words[0], 3);
    assert_int_equal(at->others.words[0], 4);
    at++;
    assert_true(at->is_negative);
    assert_int_equal(at->time_ms, 300);
    at++;
    assert_int_equal(at->disk, DISK_FULL);
    assert_int_equal(at->size, 4096);
    at++;
    assert_int_equal(at->dots[0].node, 1);
    assert_int_equal(at->dots[0].epoch, 3);
    assert_int_equal(at->dots[0].seq, 4);
    assert_int_equal(at->clock_count, 2);
    assert_int_equal(at->clock[1].epoch, 2);
    assert_int_equal(at->clock[1].seq, 5);
    at++;
    assert_int_equal(at->comparison, COMPARE_AT_LEAST);
    assert_int_equal(at->number, 12);
    at++;
    assert_int_equal(at->relation, RELATION_CONCURRENT);
    assert_true(at->is_within);
    at++;
    assert_int_equal(at->part_count, 2);
    assert_int_equal(at->parts[0].words[0], 2);
    assert_int_equal(at->parts[1].words[0], 5);
    script_clear(&script);
}

/* A statement as it is shown: without its time and its comment, but with # in a text. */
static void test_words(void **)
{
    struct script script;
    char line[64];

    read_good("nodes 2\r\n\tat 5s  publish n1 \"a#b\"   # c\r\nat 6s\n  heal", &script);
    script_words(&script, &script.statements[1], line, sizeof(line));
    assert_string_equal(line, "publish n1 \"a#b\"");
    script_words(&script, &script.statements[2], line, sizeof(line));
    assert_string_equal(line, "heal");
    script_clear(&script);
}

/* What a place cannot do is said before anything starts there. */
static void test_places(void **)
{
    static const struct {
        const char *line;
        enum ability ability;
    } cases[] = {
        {"kill n1", ABILITY_PROCESSES},  {"expect converged", ABILITY_PROCESSES},
        {"link loss 5%", ABILITY_LINKS}, {"partition n1 | n2", ABILITY_LINKS},
        {"skew n1 5s", ABILITY_CLOCKS},  {"disk n1 slow 5ms", ABILITY_DISKS},
        {"disk n1 ok", ABILITY_DISKS},
    };
    struct script script;
    struct explanation explanation;

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        unsigned all = (1U << ABILITIES) - 1;
        char text[64];

        snprintf(text, sizeof(text), "nodes 2\n\n%s\n", cases[i].line);
        read_good(text, &script);
        assert_true(script_check_place(&script, "here", all, &explanation));
        assert_false(
            script_check_place(&script, "here", all & ~(1U << cases[i].ability), &explanation));
        if (cases[i].ability != ABILITY_PROCESSES)
            assert_non_null(strstr(explanation.text, "x.lab:3: found "));
        script_clear(&script);
    }
    read_good("nodes 2\nstop n1\nbackup n1\nrestore n1 machine\n", &script);
    assert_false(script_check_place(&script, "there", ~(1U << ABILITY_MACHINE), &explanation));
    assert_string_equal(explanation.text,
                        "x.lab:4: found restore, which needs machines set back as a whole, "
                        "expected what --on there can do: play it with --on sim");
    script_clear(&script);
}

static bool has_word(const char *text, const char *word)
{
    for (const char *at = strstr(text, word); at; at = strstr(at + 1, word)) {
        char after = at[strlen(word)];

        if ((at == text || strchr(" `", at[-1])) && !isalpha((unsigned char)after) && after != '-')
            return true;
    }
    return false;
}

/* The reference from the first `from` to the next `to`, the caller's to free. */
static char *read_reference(const char *from, const char *to)
{
    struct text page = {};
    const char *start;
    char *part;

    assert_int_equal(text_file_read(DOCS "/reference/lab.md", SCRIPT_SIZE_MAX, "", &page,
                                    &(struct explanation){}),
                     EXIT_OK);
    start = strstr(page.data, from);
    assert_true(start && strstr(start, to));
    part = room_copy(start, (size_t)(strstr(start, to) - start));
    text_clear(&page);
    return part;
}

/* Each row stands in the grammar and in the first column of table, and that column has no other
 * name. lab.py checks that the help has the same grammar. Frees both texts. */
static void require_described(const struct script_row *rows, int count, char *grammar, char *table)
{
    struct node_set described = {};

    for (const char *cell = table; (cell = strstr(cell, "\n| `")); cell++) {
        for (const char *name = cell + 4;; name += strlen("`, `")) {
            const struct token word = {.start = name, .length = strcspn(name, " `")};
            int row = token_find_row(&word, rows, count);

            if (row < 0)
                fail_msg("the reference describes %.*s, which has no row", (int)word.length, name);
            node_set_add(&described, (unsigned)row);
            name += strcspn(name, "`");
            if (strncmp(name, "`, `", 4) != 0)
                break;
        }
    }
    for (int i = 0; i < count; i++)
        if (*rows[i].name &&
            (!node_set_has(&described, (unsigned)i) || !has_word(grammar, rows[i].name)))
            fail_msg("the grammar or the table of the reference lacks %s", rows[i].name);
    free(grammar);
    free(table);
}

static void test_rows_are_described(void **)
{
    require_described(statement_rows, STATEMENTS,
                      read_reference("\n    STATEMENT ", "\n    EXPECTATION "),
                      read_reference("\n## Statements\n", "\n### "));
    require_described(expectation_rows, EXPECTATIONS,
                      read_reference("\n    EXPECTATION ", "\n    NODES "),
                      read_reference("\n## Expectations\n", "\n## Values"));
}

/* test_bad() checks that A_STATEMENT is the error. Shells complete what can be typed by hand. */
static void test_rows_are_offered(void **)
{
    extern const struct command command_lab;

    for (const struct script_row *row = statement_rows; row < statement_rows + STATEMENTS; row++) {
        bool is_typed =
            !(row->traits & TRAIT_SETTING) && (stage_local.ops->abilities >> row->needs & 1);

        if (*row->name && !has_word(A_STATEMENT, row->name))
            fail_msg("the error for an unknown statement lacks %s", row->name);
        if (*row->name && is_typed && !has_word(command_lab.words, row->name))
            fail_msg("the words of `gossip lab` lack %s", row->name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bad),
        cmocka_unit_test(test_too_long),
        cmocka_unit_test(test_cut_off),
        cmocka_unit_test(test_nodes),
        cmocka_unit_test(test_access),
        cmocka_unit_test(test_times),
        cmocka_unit_test(test_what),
        cmocka_unit_test(test_words),
        cmocka_unit_test(test_places),
        cmocka_unit_test(test_line_by_line),
        cmocka_unit_test(test_many_waits),
        cmocka_unit_test(test_long_pauses),
        cmocka_unit_test(test_rows_are_described),
        cmocka_unit_test(test_rows_are_offered),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
