"""Runs the commands of docs/operating/standby.md, with a standby of three nodes."""

import pathlib
import re
import shlex

from mirror_case import MirrorCase
from nodes import until

PAGE = (pathlib.Path(__file__).resolve().parents[2] / "docs/operating/standby.md").read_text()


class StandbyTest(MirrorCase):
    def follow(self, heading, sites):
        printed = ""
        for line in re.search(r"```sh\n(.*?)```", PAGE.split(f"\n## {heading}\n")[1], re.DOTALL)[1].splitlines():
            program, flag, address, *words = shlex.split(re.sub(r"(\S+):9092", lambda m: f"127.0.0.1:{sites[m[1]].kafka_port}", line))
            self.assertEqual((program, flag), ("walrus-cli", "--addr"))
            printed += self.cli(sites[address.removesuffix(":9091")], *words)
        return printed

    def test_the_sites_change_roles_twice(self):
        standby = self.start_cluster(3)
        self.source, self.target = self.start(number=11), standby[1]
        sites = {"site-a": self.source, "site-b": self.target}
        self.create("orders", 3)
        self.assertIn("The copy is complete.", self.follow("Set it up", sites))
        self.await_copy("orders")
        for partition in range(3):
            self.write(self.source, "orders", 100, partition=partition)
        standby[0].process.kill()  # it copies a partition, and the offsets
        for partition in range(3):
            self.write(self.source, "orders", 100, "more", partition)
        self.commit(self.source, "billing", "orders", 150)
        self.await_copy("orders", "orders#1", "orders#2")
        self.follow("Switch over, as planned", sites)
        self.assertEqual([len(self.assert_same("orders", partition)) for partition in range(3)], [200] * 3)

        self.source, self.target = self.target, self.source
        self.write(self.source, "orders", 10, "at b")
        self.assertIn("Topic orders is a copy now. It had no extra records.", self.follow("Turn the old site into the standby", sites))
        records = self.assert_same("orders")
        until(lambda: self.committed(self.target, "billing", "orders") == 150, "the offset comes back")
        for node in standby:
            node.process.kill()
        until(lambda: self.status()["state"] == "failing" and self.status()["lag_seconds"] >= 3, "the lag grows")
        self.assertRegex(self.follow("Fail over", sites), r"was 0 offsets behind.*may lack all that the source got in the last \d+ s")
        self.assertEqual(self.write(self.target, "orders", 1), [])
        self.assertEqual(self.read(self.target, "orders")[:-1], records)
