"""Repair on volumes with the lowest bandwidth that can be stated."""

import os
import threading

from node_case import NodeCase
from nodes import Client, until


class SlowRepair(NodeCase):
    def test_repair_proceeds_beside_a_writer_that_takes_all_of_the_bandwidth(self):
        nodes = self.start_cluster(3, "--disk-bytes-per-second", "1000000")
        client = Client(nodes)
        client.ask("REGISTER t replicas=1 segment_entries=20")
        client.ask("REGISTER busy")
        for _ in range(41):
            self.assertEqual(client.once("PUT t ", bytes(60_000)), b"OK")
        os.sync()
        for path in self.folder.glob("node_*/topics/*/*"):
            with open(path, "rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        done = threading.Event()

        def write():
            own = Client(nodes)
            while not done.wait(0.03):
                own.once("PUT busy ", bytes(60_000))

        writer = threading.Thread(target=write)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(done.set)
        self.cli(nodes[0], "topic", "alter", "t", "replicas=3")
        for segment in (0, 1):
            until(lambda: sum(f"topic t segment {segment}: copied" in self.log(node) for node in nodes) == 2, "both copies are made")
        for node in nodes:
            self.assertNotIn("the copy to this node failed", self.log(node))
