"""walrus-cli status says when the cluster would not survive the loss of a rack."""

import json

from node_case import NodeCase
from nodes import until


class RackWarning(NodeCase):
    def test_it_follows_a_growing_cluster(self):
        first = self.start("--shards", "1", "--rack", "a")
        steps = [("b", "The nodes stand in 2 racks"), ("c", ""), ("a", "Without rack a the Raft voters have no majority"), ("b", "")]
        for number, (rack, warning) in enumerate(steps, 2):
            self.start("--shards", "1", "--rack", rack, number=number, first=first)
            until(lambda: first.metrics().get("voters") == number, "the new node votes")
            status = json.loads(self.cli(first, "status", "--wait", "60", "--json"))
            self.assertEqual(status.get("rack_warning", "").partition(";")[0], warning)
