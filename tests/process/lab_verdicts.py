#!/usr/bin/env python3
"""Verdicts that can be trusted, and scripts about what operators do, in the virtual world.

usage: lab_verdicts.py GOSSIP EXAMPLES [NAME]...    EXAMPLES is the directory of scripts; NAMEs choose
                                                    tests
"""

import json
import os
import re
import shutil
import unittest

import labs
from labs import DAMAGED, NO


class VerdictTest(labs.LabTest):
    def play(self, script, code=labs.OK):
        return self.verdict(script, "sim", code=code)

    def failed(self, script):
        return [(check["line"], check["witness"]) for check in self.play(script, NO)["checks"]
                if not check["passed"]]

    def refusal(self, script, *options):
        return self.lab("check", self.write(script), *options, code=DAMAGED)[1]

    def test_expectations(self):
        self.assert_expectations("sim")

    def test_writes(self):
        self.assert_writes("sim")
        self.assert_restarts("sim")

    def test_run_ends_in_the_middle_of_work(self):
        """Nodes still send while they close."""
        for before in "", "persistence off\n", "at 9s kill n1\n", "at 9s pause n2\n", "at 9s partition n3 | *\n":
            for last in "load 1000/s for 100ms", 'every 1ms for 50ms put * "k" "\\#"', "publish * 20 of 20KiB":
                with self.subTest(before=before, last=last):
                    self.play(f"nodes 5\n{before}at 10s {last}\n")

    def test_a_failure_names_the_wait_that_may_have_caused_it(self):
        """Each script passes once it is reworded as the note says."""
        outage = 'at 5s kill n3 for 20s\nput n1 "k" "v"\nexpect converged within 30s\n'
        named = "converged", "converged n1 n2"
        for script, note, change in (
                (outage + "expect member n3 silent within 15s\n", "line 4 has waited until n3 was back", named),
                (outage + "backup n3\n", "line 4 has waited until n3 was back", named),
                ("at 5s partition n3 | *\n" + outage, "it held without n3", named),
                ('at 5s put n1 "k" "v"\nkill n1\nat 20s expect events n2 0\n',
                 "line 3 has waited for the writes of n1", ("kill", "at +0s kill")),
                *((f"at 5s stop n3 for 3s\nexpect {check} for 10s\n", "n3 said goodbye when line 2", ("stop", "kill"))
                  for check in ("not member n3 silent", "member n3 heard on n1"))):
            with self.subTest(script=script):
                self.assertIn("note: " + note, self.lab("run", self.write("nodes 3\n" + script), code=NO)[0])
                self.play("nodes 3\n" + script.replace(*change))
        for script, end, change in (
                ('nodes 3\nat 5s kill n1 for 20s\nput n2 "k" "v"\nexpect converged within 30s\nbackup n1\n',
                 "as in `expect converged n2 n3`", ("converged", "converged n2 n3")),
                ("nodes 3\n" + outage + "backup n3\n", "as in `expect converged n1 n2`", ("30s", "10s")),
                ("nodes 2\nat 5s partition n1 | n2\nkill n2 for 2m\nexpect member n2 alive on n1 within 5m\n",
                 "a time that ends before that", ("5m", "1m"))):
            with self.subTest(script=script):
                checks = json.loads(self.lab("run", self.write(script), "--json", code=NO)[0])["checks"]
                self.assertEqual([check["note"][-len(end):] for check in checks if "note" in check], [end])
                self.play(script.replace(*change))
        for last in "at 1m expect member n3 silent\n", "expect events n1 7\n":
            self.assertNotIn("has waited", self.lab("run", self.write("nodes 3\n" + outage + last), code=NO)[0])

    def test_operations(self):
        self.assert_operations("sim")

    def test_hosts(self):
        self.assert_hosts("sim")

    def test_epoch_that_opens_long_before_its_second_event(self):
        self.play("nodes 2\npublish *\nexpect converged within 60s\nstop n1\ngossip renew node n1\nstart n1\n"
                  "at +60s publish n2\nat +5s publish n1\nexpect converged within 60s\nexpect causal\n"
                  "expect relation n1'2:1 n2:2 before\n")

    def test_multiples_of_a_parameter(self):
        self.play("set day=1.5m\nset n=4\nnodes ${n/2}\nat ${day*n/3} publish n2 ${n*3}\nexpect events n2 12\n")
        self.assertIn("nodes 2\nat 120000ms publish n2 12\n", self.read("script.lab"))
        for word in "day*", "day/0", "day*day", "word*2", "n*none", "day*9999999999*9999999999", "n*2 ":
            self.assertIn("x.lab:5: found $", self.refusal(
                "set day=1m\nset n=4\nset word=ring\nnodes 2\nat ${%s} kill n1\n" % word))

    def test_not_holds_at_each_node(self):
        self.assertEqual(self.failed("nodes 3\npartition n1 | *\npublish n1\nexpect not events * 1\n"
                                     "expect not events n2 n3 1\n"), [(4, ["it holds at n1"])])

    def test_not_fails_where_nothing_can_be_judged(self):
        lines = ["ready n2", "converged n1 n2", 'values n2 "k" "v"', "latency max <= 1s", "clock n1:1 {n1:1}",
                 "relation n1:1 n1:2 before", "datagrams <= 1 per event", "member n1 active on n2"]
        failed = self.failed("nodes 2\nkill any 1 of n2\n" + "".join(f"expect not {line}\n" for line in lines))
        self.assertEqual(len(failed), len(lines), failed)

    def test_within_covers_the_nodes_that_come_back(self):
        faults = [f"{word} n3 for 10s" for word in ("kill", "stop", "pause", "reboot", "power-loss")]
        for fault in *faults, "every 10s for 10s start *\nkill n3", "every 25s for 2m kill n3 for 15s":
            for check in "converged", 'values * "k" "v"', "not events * 0":
                with self.subTest(fault=fault, check=check):
                    story = f'{fault}\nput n1 "k" "v"\nexpect {check} within 1m\n'
                    self.play("nodes 3\nat 5s\n" + story + "expect events n3 1\n")
                    self.assertEqual(len(self.failed("nodes 3\nat 5s partition n3 | *\n" + story)), 1)

    def test_within_while_some_node_is_always_down(self):
        self.play("nodes 5\nat 5s publish n1\nat 6s every 4s for 1m kill any 1 for 5s\n"
                  "expect events * 1 within 30s\n")

    def test_within_does_not_wait_for_the_end_of_an_outage_that_it_expects(self):
        for check in "member n3 silent", "not member n3 alive", "member n2 n3 silent":
            self.play(f"nodes 3\nat 5s kill n2 n3 for 2m\nexpect {check} within 5m\n")
        self.failed("nodes 2\nat 5s partition n1 | n2\nkill n2 for 2m\nexpect member n2 alive on n1 within 5m\n")

    def test_nodes_that_are_left_out_are_named(self):
        script = ("nodes 4\nat 5s kill n3 for 9s\npause n4\npublish n1\nexpect converged within 9s\n"
                  "expect events n1 1\nexpect causal\nexpect no-loss within 1m\n")
        self.assertEqual([check.get("without") for check in self.play(script)["checks"][:4]],
                         [["n3", "n4"], None, None, ["n4"]])
        self.assertIn("line 5\n            without n3 n4\n", self.read("summary.txt"))
        name = self.write(script)
        for arguments in (name,), (name, "--seeds", "1..3"), (name, name):
            self.assertIn("note: checks left out n3 n4 (", self.lab("run", *arguments)[0])

    def test_for_checks_all_of_its_time(self):
        unseen = 'put n1 "k" "v"\nexpect not values n2 "k" "v" for 30s\n'
        self.play(f"nodes 2\nat 5s partition n1 | n2 for 30s\n{unseen}expect converged within 2m for 9s\n")
        (_, witness), = self.failed(f"nodes 2\npartition n1 | n2 for 30s\n{unseen}")
        self.assertEqual(witness, ['n2 cannot show "k": it waits for its cluster\'s values'])
        (_, witness), = self.failed("nodes 2\nlink latency 50ms\nat 5s " + unseen)
        self.assertRegex("|".join(witness), r"^it holds at n2\|it was true only until 5\.\d+ s$")
        self.failed('nodes 2\nlink latency 50ms\nat 5s put n1 "k" "v" ttl 2s\nexpect values n2 "k" none for 1m\n')
        self.failed('nodes 2\nat 5s put n1 "k" "v" ttl 9s\nexpect values * "k" "v" within 5s for 1m\n')
        self.play('nodes 2\nat 5s kill n2 for 9s\npublish n1\nexpect events * 1 for 9s\npublish n2\n'
                  'expect events n2 2 within 1m\n')
        self.play('nodes 2\nput n1 "k" "v"\nat 5s kill n2 for 2s\nexpect values * "k" "v" for 9s\n')
        self.play("nodes a for\nexpect converged a for\nexpect converged for\nexpect converged * for 1s\n")
        self.assertIn("from 9s on", self.refusal("nodes 2\nexpect converged for 9s\nat 5s kill n1\n").replace(" s", "s"))

    def test_an_end_waits_only_for_earlier_writes_of_its_own_nodes(self):
        for end in "kill n1\nstart n1", "reboot n1", "kill any 2 for 1s", "kill *\nstart *":
            self.play(f"nodes 2\nat 5s publish n1\n{end}\nexpect clock * {{n1:1}} within 1m\n")
        self.play("nodes 2\nat 5s publish n1\nkill n2\nexpect events n2 0\n")
        self.play("nodes 1\nat 5s load 500/s for 2s\nkill n1\nexpect events n1 <= 20\nexpect events n1 >= 1\n")
        self.play("nodes 1\nat 5s publish n1\nkill n1 for 5s\nat 10s publish n1\nexpect events n1 2\n")

    def test_shrinking_lets_a_kill_wait(self):
        self.lab("run", self.write("nodes 1\nat 1s skew n1 1s\nat 5s publish n1\nkill n1\nexpect events n1 0\n"),
                 "--shrink", code=NO)
        self.assertNotIn("skew", self.read("shrunk.lab"))

    def test_heard_through_another(self):
        self.play("nodes 3\nat 9s cut n1 <-> n3\nat 2m expect member n3 heard on n1\n"
                  "expect not member n3 alive on n1\nkill n3\nexpect not member n3 heard within 9m\n")

    def test_warnings(self):
        for script, expected in {
                "publish n1\nkill n2\nexpect events n1 1": {},
                "load 1/s for 9s\nat 20s expect events * 10": {},
                "load 1/s for 9s\nexpect events * <= 5\nat 20s expect causal": {"early-check": 1},
                "expect causal\npublish n1 3\nat 9s heal": {"unchecked-write": 3, "unchecked-change": 1},
                "expect causal\ncut n1 -> n2\nkill n1": {"unchecked-change": 2},
                "at 5s disk n1 full\npublish n1 3 of 60KiB\nat 1m expect refused n1 3": {"refused": 3},
                "at 5s kill n2\npublish n1 received-by 1\nexpect refused n1 1": {"unconfirmed": 1},
                "at 5s disk n1 slow 5s\npublish n1\nat +0s kill n1\nexpect causal": {"unanswered": 1},
                "at 5s disk n1 slow 5s\npublish n1\npower-loss n1\nexpect causal": {"unanswered": 1},
                "at 5s disk n1 slow 2s\npublish n1\nkill n1\nexpect events n1 1": {},
                "link latency 50ms\nat 5s publish n1\nexpect not events n2 1 within 9s": {"true-at-once": 1},
                "link latency 50ms\nat 5s publish n1\nexpect not events n2 0 within 9s": {},
                "at 5s kill n2 for 9s\nexpect converged": {"unchecked-return": 1},
                "load 1/s for 9s\nexpect causal for 5s\nat 20s expect causal": {},
                "kill n1\nload 1/s on n1 for 2s\nevery 1s for 1s publish n1\nat 9s expect causal": {"left-out": 5},
                "kill *\nkill any 1\nexpect causal": {"left-out": 1},
                "at 1s config n1 keep = 5\nexpect causal": {"unread-config": 1},
                "at 5s kill n2\nexpect member n2 active": {"active-but-down": 1}}.items():
            with self.subTest(script=script):
                self.play("nodes 2\n" + script + "\n")
                self.assertEqual(self.warnings(), expected)

    def test_the_summary_tells_of_late_writes(self):
        apart = 'at 1s put n1 "k" "1"\nat 2s partition n1 | n2\nat 3s kill n1 for 1s\n'
        for script, expected in {
                apart + 'at 5s put n1 "k" "2"\nat 9s heal': r"n1 makes its write of 5.000 s \(line 5\): it waited for a peer after its start.*\n\n",
                apart + "at 5s publish n1 3\nat 9s heal": r"\(line 5\).*\n +\.\.\.  2 more\n",
                "config * alone-after = 1s\n" + apart + "at 5s publish n1\nat 9s heal": None,
                "at 9s publish n1\nat 20s disk n1 slow 2s\npublish n1": "it waited for its slow disk\n",
                "config * alone-after = 1m\n" + apart + "at 5s disk n1 slow 5ms\nat 20s publish n1\nat 40s heal": "or for a peer\n",
                apart + "at 5s publish n1\nat 9s heal\nat 20s disk n1 slow 2s\npublish n1": r"alone-after\)\n.*its slow disk\n",
                "config * payload-max = 1KiB\n" + apart + "at 5s publish n1\nat 6s publish n1 of 2KiB\nat 9s heal\nat 30s publish n1":
                    r"late\n.*its write of 5.000 s.*\n\n",
                'at 5s put n1 "k" "1"\nput n1 "k" "2" if-absent\nat 9s put n1 "k" "3"': None,
                "at 5s kill n2\npublish n1 received-by 1\nat 30s publish n1": None}.items():
            with self.subTest(script=script):
                out = self.lab("run", self.write("nodes 2\n" + script + "\nexpect converged within 1m\n"))[0]
                self.assertEqual("What was written late" in out, bool(expected), out)
                self.assertRegex(out, expected or "ok")

    def test_warnings_are_shown_everywhere(self):
        name = self.write("nodes 2\nconfig * payload-max = 1KiB\npublish * of 2KiB\nexpect no-loss\n")
        for arguments, count in ((name,), 2), ((name, "--seeds", "1..3"), 6), ((name, name), 2):
            self.assertIn(f"warning: writes that were refused: {count}\n", self.lab("run", *arguments)[0])

    def test_each_setting_is_honoured_or_refused(self):
        """All options of a node, so that a new one cannot be ignored."""
        with open(os.path.join(labs.EXAMPLES, "../../docs/reference/cli.md"), encoding="utf-8") as file:
            page = file.read().split("\n## node\n")[1].split("\n## ")[0]
        names = set(re.findall(r"(?m)^- `--([a-z-]+)", page))
        self.assertLessEqual({"store-max", "http", "listen"}, names)
        for name in names:
            out, err = self.start("check", self.write(f"nodes 2\nconfig n1 {name} = ?\n")).communicate()
            self.assertRegex(err, f":2: found .*({name}|\\?)", out)
        self.assertRegex(self.refusal("nodes 1\nconfig n1 http = 127.0.0.1:0\n"),
                         ":2: found http, which needs real processes.*--on local")

    def test_settings_decide(self):
        self.play("nodes 3\nconfig n1 keep = 2\nat 5s publish n1 9\n"
                  "expect pruned n1 >= 7 within 5m\nexpect pruned n2 n3 0\n")
        self.play("nodes 2\nconfig n1 store-max = 8MiB\nevery 1s for 199s publish n1 of 60KiB\n"
                  "at 4m expect store n1 <= 8MiB\nexpect store n2 >= 11MiB\n")

    def test_the_later_setting_holds(self):
        """Whether it is written with `config` or in its short form; `rounds` counts in it too."""
        rest = "\npush off\nat 5s publish n1\nexpect converged within 9s\n"
        short, *others = (
            self.lab("run", self.write("nodes 3\nconfig n1 fanout = 1\n" + lines + rest), "--csv")[0]
            for lines in ("period 200ms", "config * period = 5s\nperiod 200ms", "period 5s\nconfig * period = 200ms"))
        self.assertIn(",rounds,", short)
        self.assertEqual(others, [short, short])
        self.assertRegex(self.refusal("nodes 2\nconfig n2 keep = 5\nkeep 10\n"), ":3: .* n2 refuses.*second rule")

    def test_nobody_is_left_to_hear(self):
        story = "nodes 2\nat 5s kill n2\n"
        self.assertEqual(self.failed(story + "expect member n1 alive\nexpect member n1 n2 heard\n"),
                         [(3, ["no other node runs that could hear n1"]),
                          (4, ["no other node runs that could hear n1"])])
        self.play(story + "expect member n1 silent\n")
        self.assertEqual(self.warnings(), {"nobody-asked": 1})
        self.play(story + "expect member n2 silent within 1m\n")
        self.assertEqual(self.warnings(), {})

    def test_refused(self):
        for line, error in {
                "config n1": "nodes and a setting", "config n1 luck = 7": "luck",
                "config n1 listen = 1": "the lab chooses", "config n1 join = n9": "expected a node",
                "config n1 period = soon": "n1 refuses", "kill n1..n4": "there is no n4",
                "kill n1 n1..n2": "each node once", "invite n1 by n2": "founds the cluster",
                "invite n2 by n1": "expected a new node", "invite n3 by n1 rights all": "admit,remove",
                "gossip restore n3": "no backup", "gossip backup n3\nrestore n3": "expected gossip restore",
                "gossip renew node n1": "does not run", "gossip compact n1": "backup, restore or renew",
                "publish n1 \"a\" ttl 1s": "received-by N", "name n1 n2": "-> and the nodes",
                "nat n1 always": "how long a mapping", "expect store n1 5": "<= or >="}.items():
            self.assertIn(error, self.refusal(f"nodes 3 down n3\n{line}\n"))
        for line in "nat n1", "move n1", "name n1 -> n1":
            self.assertIn("--on sim or netns", self.refusal(f"nodes 1\n{line}\n", "--on", "local"))

    def test_new_words_are_names(self):
        self.play("""nodes config reboot nat move name invite gossip not ready heard ttl received-by keep node
            config keep nat keep = 5
            config ready restorable
            nat nat
            publish ttl received-by
            at 9s reboot reboot
            stop node
            gossip renew node node
            expect not events not 0
            expect ready ready
            expect member heard heard on not within 1m
            """)

    def test_ranges(self):
        self.play("nodes a pod08..pod11\npublish pod09..pod10\nexpect clock a {pod09:1 pod10:1} within 1m\n")

    def test_keys_and_backups_in_any_order(self):
        """The checker follows a node through two new keys, and back to a backup under an old one."""
        self.play("nodes 3\npublish *\nat 5s gossip backup n2\n" + "".join(
            f"publish n2\nat +5s stop n2\n{verb} n2\nstart n2\n"
            for verb in ("gossip renew node", "gossip renew node", "gossip restore")) +
            "publish n2\nexpect events * 7 within 1m\nexpect converged within 1m\n")

    def test_renewals_and_floors_raise_no_alarm(self):
        self.assert_renewals_and_floors_raise_no_alarm("sim")

    def test_a_renewal_that_a_bad_disk_refuses_raises_no_alarm(self):
        for fault in "full", "fail":
            self.play(f"nodes 3\npublish n2\nwait 2s\nstop n2\ndisk n2 {fault} for 1500ms\nevery 1s for 2s gossip renew node n2\n"
                      "wait 10s\nstart n2\npublish n2\nexpect converged within 2m\n")

    def test_a_floor_is_seen_before_the_next_sample(self):
        self.play('nodes a b down b\nperiod 100ms\nconfig * alone-after = 100ms\nput a "k" "old"\nput a "k" "new"\nprune a\n'
                  "start b\nwait 700ms\nexpect no-loss\nstop b\nbackup b\nrestore b\npartition a | b\nstart b\nexpect no-loss\n")

    def test_a_node_deletes_on_a_full_disk(self):
        """It has a reserve, as a real node has."""
        self.play('nodes 1\nput n1 "k" "v"\nwait 1s\ndisk n1 full\npublish n1 3 of 60KiB\nwait 5s\nexpect refused n1 3\n'
                  'delete n1 "k"\nexpect values n1 "k" none\n')

    def test_a_long_timeline_loses_repeated_writes_first(self):
        def timeline(*lines):
            out, _ = self.lab("run", self.write("\n".join(["nodes 3", lines[0], "at 20s partition n1 | * for 10s",
                                                           "at 35s restart n3", *lines[1:], "at 70s expect converged within 1m\n"])))
            found = [line.strip() for line in out.split("What happened\n")[1].split("\n\n")[0].splitlines()]
            for part in "s  partition n1", "end of partition", "restart n3":
                self.assertTrue(any(part in line for line in found), out)
            return ([line for line in found if line.startswith("...")],
                    *(sum(part in line for line in found) for part in ("s  put", "s  kill")))

        put, kill = 'at 1s every %s for 59s put n1 "k" "v"%s', "at 40s every %s for 20s kill n2 for 100ms"
        writes = "...  %d more lines of repeated writes, from here on"
        self.assertEqual(timeline(put % ("2s", "")), ([], 30, 0))
        self.assertEqual(timeline(put % ("500ms", ""), kill % "2s"), ([writes % 118], 1, 11))
        self.assertEqual(timeline(put % ("1s", " received-by 3"))[1:], (1, 0))
        self.assertEqual(timeline(put % ("500ms", "") + "\nevery 500ms for 59s prune n1", kill % "2s")[1:], (1, 11))
        self.assertEqual(timeline(put % ("1s", "") + "\nevery 1s for 15s kill n1 for 500ms")[1], 1)
        left_out, puts, kills = timeline(put % ("500ms", ""), kill % "250ms")
        self.assertRegex("\n".join(left_out), re.escape(writes % 118) + r"\n\.\.\.  \d+ more lines of repeated faults")
        self.assertEqual((puts, kills > 10), (1, True))

    @unittest.skipUnless(shutil.which("strace"), "there is no strace")
    def test_a_folder_without_links(self):
        """The link `latest` may be missing, but an old one would pass for the new run."""
        no_links = ("env", "ASAN_OPTIONS=detect_leaks=0", "strace", "-o", os.devnull, "-e", "inject=/^symlink:error=EPERM")
        script = self.write("nodes 1\n")
        self.assertIn("name gossip-lab/x-1 to `gossip lab report`", self.lab("run", script, before=no_links)[1])
        self.lab("report", "gossip-lab/x-1")
        self.lab("run", script)
        self.assertIn("remove what is in its place", self.lab("run", script, before=no_links, code=77)[1])

    def test_copy_without_its_key_is_seen(self):
        self.lab("run", self.write(
            'nodes 3\nat 15s stop n1\nbackup n1\nstart n1\nat 20s put n1 "tea" "3"\nat 22s put n2 "tea" "4"\n'
            'at 25s partition n1 | *\nstop n1\nrestore n1 machine\nstart n1\nat 40s publish n1\nat 45s heal\n'
            'at 200s expect converged\nexpect no-loss\nexpect values * "tea" "4"\n'))

    def test_shops_find_the_new_key_of_their_hub(self):
        """Both keys were last heard at one address. Which is loaded last depends on the seed."""
        renewal = "at +2m stop hub\ngossip renew node hub\nstart hub\n"
        for change in renewal, 2 * renewal:
            self.lab("run", self.write(f"""nodes hub shop
                config hub join =
                expect member hub alive on shop within 1m
                nat shop
                config shop join =
                {change}
                expect member shop alive on hub within 5m
                at +10s stop shop
                at +5m start shop
                publish hub
                expect events shop 1 within 1m
                """), "--seeds", "1..8")

    def test_expired_member_may_return(self):
        self.verdict("""nodes hub desk pod1 pod2 down pod1 pod2
            invite pod1 by hub expire-after 5s may-return
            invite pod2 by hub expire-after 5s
            expect member pod1 pod2 alive on hub within 60s
            kill pod1 pod2
            at 10m expect not member pod2 active on hub
            start pod1
            expect member pod1 alive on hub within 60s
            """, "sim")

    def test_invited_node_keeps_the_name_of_its_inviter(self):
        self.play("""nodes hub shop down shop
            nat shop
            invite shop by hub
            expect member hub alive on shop within 1m
            at +5s stop shop
            start shop
            at +10s move hub
            at +5m publish hub
            expect events shop 1 within 1m
            """)


if __name__ == "__main__":
    labs.main()
