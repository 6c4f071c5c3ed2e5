"""What the reader of stdout has not read comes again, after each command that consumes."""

import os
import socket
import subprocess
import sys

from node_case import WALRUS_CLI, NodeCase
from transactional import Transactional

READER_GONE = 141
GROUP = ["--group", "load"]


def lines(first, last):
    return "".join(f"{number}\n" for number in range(first, last + 1))


class DyingReaders(NodeCase):
    def setUp(self):
        super().setUp()
        self.one = self.start()

    def fill(self, topic, count=100):
        self.cli(self.one, "produce", topic, stdin=lines(1, count))

    def begin(self, words, stdout, **how):
        """Takes the descriptor `stdout` over."""
        command = [WALRUS_CLI, "--addr", f"127.0.0.1:{self.one.port}", *words]
        program = subprocess.Popen(command, stdout=stdout, stderr=subprocess.DEVNULL, **how)
        self.addCleanup(program.wait)
        self.addCleanup(program.kill)
        os.close(stdout)
        return program

    def die_after(self, text, words, ends=os.pipe, **how):
        """Reads exactly `text`, and exits once more has come."""
        ours, theirs = ends()
        program = self.begin(words, theirs, **how)
        with open(ours, "rb", buffering=0) as output:
            self.assertEqual(b"".join(output.read(1) for _ in text).decode(), text)
            self.assertNotEqual(output.read(1), b"")
            self.assertRaises(subprocess.TimeoutExpired, program.wait, 0.3)
        self.assertEqual(program.wait(60), READER_GONE)

    def test_the_next_run_begins_with_what_was_in_the_pipe(self):
        for topic, flags in ("shared", []), ("grouped", GROUP), ("followed", [*GROUP, "--follow"]), ("few", ["--max", "5"]):
            self.fill(topic)
            self.die_after(lines(1, 4), ["consume", topic, *flags])
            self.assertEqual(self.cli(self.one, "consume", topic, *(GROUP if "load" in flags else [])), lines(5, 100))

    def test_a_socket_repeats_its_last_batch(self):
        for topic, flags in ("shared", []), ("grouped", GROUP):
            self.fill(topic)
            self.die_after(lines(1, 4), ["consume", topic, *flags], lambda: [end.detach() for end in socket.socketpair()])
            self.assertIn(self.cli(self.one, "consume", topic, *flags), [lines(first, 100) for first in range(1, 6)])

    def test_a_group_has_committed_nothing_unread_when_both_are_killed(self):
        self.fill("t")
        ours, theirs = os.pipe()
        program = self.begin(["consume", "t", *GROUP], theirs)
        with open(ours, "rb", buffering=0) as output:
            self.assertEqual([output.readline() for _ in range(4)][-1], b"4\n")
            program.kill()
            program.wait()
        self.assertIn(self.cli(self.one, "consume", "t", *GROUP), [lines(first, 100) for first in range(1, 6)])

    def test_a_slow_reader_with_a_buffer_loses_only_the_rest_of_a_small_batch(self):
        loader = "import sys, time\nfor line in sys.stdin: time.sleep(0.3) if line != '4\\n' else sys.exit(1)"
        for topic, flags in ("shared", []), ("grouped", GROUP):
            self.fill(topic)
            with subprocess.Popen([sys.executable, "-c", loader], stdin=subprocess.PIPE) as reader:
                program = self.begin(["consume", topic, *flags], os.dup(reader.stdin.fileno()))
                self.assertEqual(program.wait(60), READER_GONE)
            self.assertIn(self.cli(self.one, "consume", topic, *flags), [lines(first, 100) for first in range(5, 9)])

    def test_get_and_the_shell_give_their_reply_back(self):
        self.cli(self.one, "topic", "create", "t", "--partitions", "2")
        self.cli(self.one, "produce", "t", "-p", "1", stdin=lines(1, 5))
        self.die_after("", ["get", "t"])
        for requests, read in ("GET t\nGET t\nGET t\n", "OK 1\n"), ("READ t#1 load max=3\n", ""):
            (self.folder / "requests").write_text(requests)
            with open(self.folder / "requests") as stdin:
                self.die_after(read, [], stdin=stdin)
        self.assertEqual([self.cli(self.one, "consume", "t", *flags) for flags in ([], GROUP)], [lines(2, 5), lines(1, 5)])

    def test_small_batches_pass_over_aborted_records(self):
        self.cli(self.one, "register", "t")
        writer = Transactional(self.one, "writer")
        for number in 1, 2:
            writer.begin(*["aborted"] * 20).abort_transaction(60)
            writer.begin(str(number)).commit_transaction(60)
        writer.begin("the last marker is written").abort_transaction(60)
        self.assertEqual([self.cli(self.one, "consume", "t", *flags) for flags in ([], GROUP)], [lines(1, 2)] * 2)
