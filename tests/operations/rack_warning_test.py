"""walrus-cli status says when the cluster would not survive the loss of a rack."""

import json

from node_case import NodeCase
from nodes import Client, until


class RackWarning(NodeCase):
    def test_it_follows_a_growing_cluster(self):
        first = self.start("--shards", "1", "--rack", "a")
        steps = [("b", 2, "The nodes stand in 2 racks"), ("c", 3, ""), ("a", 3, ""), ("b", 5, "")]
        for number, (rack, voters, warning) in enumerate(steps, 2):
            self.start("--shards", "1", "--rack", rack, number=number, first=first)
            self.await_voters(first, number, voters)
            until(lambda: self.warning(first) == warning, f"the warning is '{warning}'")

    def warning(self, node):
        return json.loads(self.cli(node, "status", "--wait", "60", "--json")).get("rack_warning", "").partition(";")[0]

    def await_voters(self, node, size, voters):
        def settled():
            metrics = node.metrics()
            return sum("rack" in each for each in metrics["nodes"]) == size and metrics["voters"] == voters

        until(settled, f"{voters} of {size} nodes vote")

    def test_four_nodes_survive_the_loss_of_the_rack_with_two(self):
        nodes = []
        for number, rack in enumerate("aabc", 1):
            nodes.append(self.start("--shards", "1", "--rack", rack, number=number, first=nodes[0] if nodes else None))
        self.await_voters(nodes[3], 4, 3)
        client = Client(nodes[2:])
        for request in "REGISTER logs", "PUT logs 1":
            client.ask(request)
        until(lambda: "1 node, or any one rack" in self.try_cli(nodes[3], "status").stdout, "any rack may fail")
        for node in nodes[:2]:
            node.process.kill()
        until(lambda: client.once("REGISTER more").startswith(b"OK"), "Raft has a majority")
        self.assertEqual(client.values("logs"), [1])
