#!/usr/bin/env python3
"""What can be told of deploy/, debian/ and the steps for services without booting a machine.
scripts/packages checks the rest.

    deploy.py ROOT GOSSIP VERSION

Exits with 77 if all that could run has passed, but something could not run.
"""

import json
import os
import re
import runpy
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT, GOSSIP, VERSION = Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve(), sys.argv[3]
UNITS = ROOT / "deploy/systemd"
BACKUP = UNITS / "backup"
PREPARE = ROOT / "deploy/container/prepare-volume"
ENVIRONMENT = {**os.environ, "PATH": f"{GOSSIP.parent}:{os.environ['PATH']}"}


def attempt(*command):
    return subprocess.run([str(word) for word in command], capture_output=True, text=True,
                          stdin=subprocess.DEVNULL, env=ENVIRONMENT, timeout=60, check=False)


class Case(unittest.TestCase):
    def setUp(self):
        self.place = Path(tempfile.mkdtemp(prefix="gossip-"))
        self.addCleanup(shutil.rmtree, self.place)

    def succeed(self, *command):
        result = attempt(*command)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout.strip()


@unittest.skipUnless(shutil.which("systemd-analyze"), "there is no systemd-analyze")
class Units(Case):
    def test_systemd_has_no_complaint(self):
        for unit in UNITS.glob("*@.*"):
            text = unit.read_text().replace("/usr/libexec/gossip", str(UNITS))
            (self.place / unit.name).write_text(text)
        result = attempt("systemd-analyze", "verify", "--man=no", self.place / "gossip@n1.service",
                         self.place / "gossip-backup@n1.service", self.place / "gossip-backup@n1.timer")
        # An unknown key is only a warning, so look at the output too.
        ours = [line for line in result.stderr.splitlines() if "gossip" in line]
        self.assertEqual((result.returncode, ours), (0, []), result.stderr)

    def test_exposure_is_below_2(self):
        for name in ("gossip@.service", "gossip-backup@.service"):
            report = self.succeed("systemd-analyze", "security", "--offline=true", UNITS / name)
            self.assertLess(float(re.search(r"exposure level for \S+ (\d+\.\d)", report)[1]), 2.0)


class Texts(unittest.TestCase):
    def test_each_block_that_names_a_machine_is_run(self):
        """pages.py runs the other blocks, unless they have another mark."""
        found = runpy.run_path(str(ROOT / "scripts/packages"))["blocks"]()
        followed = re.findall(r'self\.follow\("(.*?)"\)', (ROOT / "scripts/packages").read_text())
        self.assertTrue(followed)
        self.assertCountEqual([block.section for block in found], followed)

    def test_the_packages_have_the_version_of_the_project(self):
        self.assertEqual((ROOT / "debian/changelog").read_text().split()[1], f"({VERSION})")


class Settings(Case):
    """The service's script and the package's postinst, with all their paths in a folder."""

    def setUp(self):
        super().setUp()
        for folder in "etc/default", "usr/share/gossip", "var/lib/gossip":
            (self.place / folder).mkdir(parents=True)
        shutil.copy(UNITS / "gossip.conf", self.place / "usr/share/gossip")
        text = re.sub("/(etc|var)/", rf"{self.place}/\1/", (UNITS / "node").read_text())
        (self.place / "node").write_text(text.replace("/usr/bin/gossip", str(GOSSIP)))
        self.succeed(GOSSIP, "init", "--dir", self.place / "var/lib/gossip/n1", "--name", "n1")

    def install(self, *version):
        self.succeed("env", f"DPKG_ROOT={self.place}", "sh", ROOT / "debian/gossip.postinst", "configure", *version)

    def settings(self, *variables):
        """With the variables that systemd would set. The check prints them before it tries the port."""
        unit = re.search(r"(?m)^Environment=(.*)", (UNITS / "gossip@.service").read_text())[1].split()
        said = attempt("env", *unit, *variables, "sh", self.place / "node", "n1", "--check").stdout
        return dict(re.findall(r"(?m)^([\w-]+) = (\S*)", said))

    def assert_has(self, settings, **expected):
        self.assertEqual({name: settings[name.replace("_", "-")] for name in expected}, expected)

    def test_one_setting_drops_no_other(self):
        self.install()
        with open(self.place / "etc/gossip/gossip.conf", "a", encoding="ascii") as file:
            file.write("store-max = 10GB\n")
        self.assert_has(self.settings(), listen=":7001", restorable="yes", unheard_after="5m", store_max="10GB")
        (self.place / "etc/gossip/gossip@n1.conf").write_text("listen = :0\nrestorable = no\nunheard-after = 1h\n")
        self.install("0.3.0")
        self.assert_has(self.settings(), listen=":0", restorable="no", unheard_after="1h", store_max="10GB")

    def test_released_variables(self):
        self.install()
        self.assert_has(self.settings("GOSSIP_LISTEN=:0", "GOSSIP_RESTORABLE=", "GOSSIP_UNHEARD="),
                        listen=":0", restorable="no", unheard_after="never")
        self.assert_has(self.settings("GOSSIP_UNHEARD=--unheard-after 1h"), restorable="yes", unheard_after="1h")

    def test_upgrade_makes_nodes_restorable(self):
        self.install("0.2.0")
        self.assert_has(self.settings(), listen=":7001", restorable="yes", unheard_after="5m")

    def test_no_unit_removes_the_twin(self):
        for unit in UNITS.glob("*.service"):
            self.assertNotRegex(unit.read_text(), r"(?m)^(RemoveIPC|DynamicUser|PrivateIPC)=", unit.name)


class Backups(Case):
    def setUp(self):
        super().setUp()
        self.node, self.folder = self.place / "n1", self.place / "backups"
        self.folder.mkdir()
        # The last one is of a time when the clock was ahead.
        self.old = ["20010101T000000Z.db", "20020101T000000Z.db", "29990101T000000Z.db", "mine.db"]
        for name in self.old:
            (self.folder / name).touch()

    def names(self):
        return sorted(path.name for path in self.folder.iterdir())

    def test_the_oldest_go(self):
        self.succeed(GOSSIP, "init", "--dir", self.node, "--name", "n1")
        new = Path(json.loads(self.succeed(BACKUP, self.node, self.folder, 3))["backup"])
        self.assertEqual(self.names(), sorted([new.name, *self.old[1:]]))

    def test_the_new_one_stays(self):
        self.succeed(GOSSIP, "init", "--dir", self.node, "--name", "n1")
        new = Path(json.loads(self.succeed(BACKUP, self.node, self.folder, 1))["backup"])
        self.assertEqual(self.names(), [new.name, "mine.db"])

    def test_a_failure_removes_nothing(self):
        for count, code in (("1", 78), ("0", 2), ("", 2), ("-1", 2), ("all", 2)):
            self.assertEqual(attempt(BACKUP, self.node, self.folder, count).returncode, code)
            self.assertEqual(self.names(), self.old)


class Volumes(Case):
    def setUp(self):
        super().setUp()
        self.node, self.secret = self.place / "node", self.place / "seed/cluster.key"
        self.seed = json.loads(self.succeed(GOSSIP, "init", "--dir", self.secret.parent, "--name",
                                            "seed", "--json"))
        self.secret.chmod(0o440)

    def test_an_interrupted_start_is_repeated(self):
        (self.place / "node.new").mkdir()
        (self.place / "node.new/node.key").touch()
        self.assertNotEqual(attempt(PREPARE, self.node, "a", self.place / "missing").returncode, 0)
        self.assertFalse(self.node.exists())
        self.succeed(PREPARE, self.node, "a", self.secret)
        key = json.loads(self.succeed(GOSSIP, "key", "--dir", self.node, "--json"))
        self.assertEqual((key["node"], key["cluster"]), ("a", self.seed["cluster"]))
        self.assertFalse((self.node / "cluster.key").exists())

    def test_another_host_name_is_the_same_node_and_epoch(self):
        unshare = ["unshare", "--map-root-user", "--uts"]
        if not shutil.which("unshare") or attempt(*unshare, "hostname", "a").returncode != 0:
            self.skipTest("no namespace for a host name can be made")
        pod = """hostname "$1"; "$2" "$3" "$1" "$4" >&2; export GOSSIP_DIR="$3"
            timeout 30 gossip node --listen 127.0.0.1:0 &
            gossip wait --timeout 20s up >&2; gossip publish hello; gossip stop >&2; wait $!"""
        for host, name in (("gossip-0", "gossip-0:1"), ("moved", "gossip-0:2")):
            self.assertEqual(self.succeed(*unshare, "sh", "-ec", pod, "sh", host, PREPARE, self.node,
                                          self.secret), name)
            self.succeed("chmod", "-R", "g+rwX", self.node)  # As fsGroup does.


if __name__ == "__main__":
    outcome = unittest.main(argv=sys.argv[:1], exit=False, verbosity=2).result
    sys.exit(1 if not outcome.wasSuccessful() else 77 if outcome.skipped else 0)
