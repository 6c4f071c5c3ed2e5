"""A cluster with users admits only its own nodes (docs/operating/security.md#the-join-token)."""

import shutil
import subprocess

from node_case import WALRUSD, NodeCase
from nodes import Client, until

RECORD = "salary-of-alice"


class JoinTokenTest(NodeCase):
    def token_flags(self, text, name="token"):
        (self.folder / name).write_bytes(text.encode())
        return ["--join-token-file", self.folder / name]

    def has_record(self, node):
        return any(RECORD.encode() in path.read_bytes() for path in (self.folder / f"node_{node.number}").rglob("*") if path.is_file())

    def expect_refusal(self, first, *flags, number=9):
        node = self.launch(self.node(number), *flags, first=first)
        self.await_exit(node, 4)
        self.assertIn("walrus-cli node token", self.log(node))
        self.assertFalse(self.has_record(node))
        shutil.rmtree(self.folder / f"node_{number}")

    def add_administrator(self, node):
        (self.folder / "password").write_text("secret")
        self.cli(node, "user", "add", "root", "--admin", stdin="secret\n")
        self.login += ["--user", "root", "--password-file", self.folder / "password"]

    def stop(self, node):
        node.process.terminate()
        self.await_exit(node, 0)

    def test_a_new_node_needs_the_token_that_only_an_administrator_gets(self):
        first = self.start_secured("--require-login")
        self.cli(first, "produce", "payroll", stdin=RECORD)
        self.expect_refusal(first)
        self.expect_refusal(first, *self.token_flags("the-token-of-another-cluster"))
        self.assertIn("refused node 9", self.log(first))
        self.assertEqual(len(self.cli(first, "node", "list").splitlines()), 2)

        self.cli(first, "user", "add", "shop", stdin="shop's\n")
        (self.folder / "shop").write_text("shop's")
        as_shop = ["--user", "shop", "--password-file", self.folder / "shop"]
        self.assertNotEqual(self.try_cli(first, "node", "token", login=as_shop).returncode, 0)
        token = self.cli(first, "node", "token").strip()
        second = self.start(*self.token_flags(f"\ufeff{token}\r\n"), number=2, first=first)
        until(lambda: self.has_record(second), "the new node has the record")
        self.assertIn("join-token", self.log(first))  # the audit line
        self.assertNotIn(token, self.log(first) + self.log(second))

        self.stop(second)  # a member needs no token, even with damaged Raft files
        for path in (self.folder / "node_2/raft").iterdir():
            if path.name not in ("vote", "lock"):
                path.write_bytes(b"x" * max(path.stat().st_size, 64))
        self.await_log(self.launch(second, first=first), "metadata from the others")
        self.expect_refusal(second)

    def test_the_first_nodes_share_a_token_of_their_own(self):
        (self.folder / "first").write_text("root:secret")
        (self.folder / "password").write_text("secret")
        self.login += ["--user", "root", "--password-file", self.folder / "password"]
        nodes = [self.node(number) for number in (1, 2, 3)]
        flags = ["--admin-user-file", self.folder / "first", "--join", ",".join(f"127.0.0.1:{node.raft_port}" for node in nodes)]
        self.await_exit(self.launch(nodes[0], *flags), 2)
        self.assertIn("WALRUS_JOIN_TOKEN", self.log(nodes[0]))
        for node in nodes:
            self.launch(node, *flags, *self.token_flags("0123456789abcdef"))
        until(lambda: self.try_cli(nodes[0], "status").returncode == 0, "the cluster has formed")
        self.expect_refusal(nodes[1])
        self.start(*self.token_flags(self.cli(nodes[0], "node", "token"), "printed"), number=4, first=nodes[2])
        self.start(*self.token_flags("0123456789abcdef"), number=5, first=nodes[1])
        self.cli(nodes[0], "status", "--wait", "60")

    def test_the_first_user_closes_an_open_cluster_but_not_to_a_member_that_is_down(self):
        nodes = self.start_cluster(3)
        Client(nodes).ask("REGISTER payroll")
        until(lambda: (self.folder / "node_3/cluster_secret").exists(), "node 3 has the secret")
        self.stop(nodes[2])
        self.add_administrator(nodes[0])
        self.cli(nodes[0], "produce", "payroll", stdin=RECORD)
        self.expect_refusal(nodes[0])
        self.launch(nodes[2], first=nodes[0])
        self.cli(nodes[0], "status", "--wait", "60")
        until(lambda: self.has_record(nodes[2]), "the member has the record")

    def test_members_get_the_secret_when_the_level_rises(self):
        pinned = ["--max-metadata-level", "15"]
        nodes = self.start_cluster(3, *pinned)
        self.add_administrator(nodes[0])
        self.cli(nodes[0], "produce", "payroll", stdin=RECORD)
        token = self.cli(nodes[1], "node", "token")
        self.expect_refusal(nodes[1], *pinned)
        for node in nodes:
            self.stop(node)
            self.launch(node, first=nodes[0])
            self.cli(nodes[node.number % 3], "status", "--wait", "60")
        until(lambda: all((self.folder / f"node_{node.number}/cluster_secret").exists() for node in nodes), "all have the secret")
        self.assertEqual(self.cli(nodes[2], "node", "token"), token)
        self.expect_refusal(nodes[2])

    def test_a_node_with_a_token_joins_no_cluster_that_lacks_it(self):
        other = self.start()
        node = self.launch(self.node(2), *self.token_flags("the-token-of-another-cluster"), first=other)
        self.await_log(node, "has neither this node's join token")
        self.assertEqual(len(self.cli(other, "node", "list").splitlines()), 2)

    def test_a_token_that_could_be_guessed_is_refused(self):
        for text in "", "secret", "two words of some length":
            done = subprocess.run([WALRUSD, "--check-config", *self.token_flags(text)], text=True, capture_output=True)
            self.assertEqual(done.returncode, 2)
            self.assertIn("at least 16 characters", done.stderr)
