"""Real nodes that start after a crash of all, with the default of --restart-wait-s and with other values."""

import pathlib
import shutil

from node_case import NodeCase
from nodes import Client, until


class RestartWait(NodeCase):
    def crash_all(self):
        nodes = self.start_cluster(3)
        client = Client(nodes)
        client.ask("REGISTER t")
        client.ask("APPEND t 1")
        return self.crash(nodes)

    def crash(self, nodes):
        for node in nodes:
            self.freeze(node)
        for node in nodes:
            node.process.kill()
            node.process.wait()
        return nodes

    def test_a_majority_waits_for_the_third_node_and_says_so(self):
        nodes = self.crash_all()
        for node in nodes[:2]:
            self.launch(node, first=nodes[0])
        self.await_log(nodes[0], "does not vote until it hears from node 3")
        until(lambda: "does not vote until it hears from node 3" in self.try_cli(nodes[0], "status").stdout, "status names it")
        self.assertFalse(nodes[0].metrics().get("leader_id"))
        self.launch(nodes[2], first=nodes[0])
        self.assertIn("All is well", self.cli(nodes[0], "status", "--wait", "60"))
        self.assertEqual(Client(nodes).values("t"), [1])
        self.assertNotIn("without the word of every replica", "".join(map(self.log, nodes)))

    def test_after_the_wait_it_goes_on_and_warns(self):
        nodes = self.crash_all()[:2]
        for node in nodes:
            self.launch(node, "--restart-wait-s", "1", first=nodes[0])
        self.assertEqual(Client(nodes).ask("APPEND t 2"), b"1")
        until(lambda: "topic t: it goes on at offset 1 after a restart" in "".join(map(self.log, nodes)), "the warning")

    def test_a_late_node_names_the_files_of_a_topic_that_the_others_have_forgotten(self):
        nodes = self.crash_all()
        directories = [pathlib.Path(node.folder) / f"node_{node.number}" for node in nodes]
        for directory in directories[:2]:
            shutil.copytree(directory, f"{directory}-before")
        for node in nodes:
            self.launch(node, first=nodes[0])
        self.cli(nodes[0], "status", "--wait", "60")
        Client(nodes).ask("REGISTER newest")
        Client(nodes).ask("APPEND newest 77777")
        until(lambda: any(b"77777" in file.read_bytes() for file in directories[2].glob("shard_*/wal/*.wal")), "node 3 has it")
        until(lambda: any(b"newest" in file.read_bytes() for file in directories[2].glob("raft/**/*") if file.is_file()),
              "its Raft log has the topic")
        term = nodes[2].metrics()["current_term"]
        self.crash(nodes)
        for node, directory in zip(nodes[:2], directories):
            shutil.rmtree(directory)
            shutil.move(f"{directory}-before", directory)

        def restart_in_a_later_term():
            for node in nodes[:2]:
                self.launch(node, "--restart-wait-s", "0", first=nodes[0])
            Client(nodes[:2]).ask("APPEND t 2")
            theirs = min(node.metrics()["last_log_term"] for node in nodes[:2])
            self.crash(nodes[:2])
            return theirs > term
        until(restart_in_a_later_term, "their log is newer than that of node 3")
        for node in nodes:
            self.launch(node, first=nodes[0])
        self.await_log(nodes[2], "the cluster has lost changes of the metadata that only this node had")
