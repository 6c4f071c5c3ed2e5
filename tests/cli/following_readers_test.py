"""tail and consume with --follow, while the topic changes and when their reader exits (docs/reference/cli.md)."""

import os
import signal
import subprocess

from confluent_kafka import Producer

from node_case import WALRUS_CLI
from nodes import until
from record_format_test import RecordCase, record


class Readers(RecordCase):
    def follow(self, name, *words):
        path = self.folder / name
        with open(path, "w") as output:
            reader = subprocess.Popen([WALRUS_CLI, "--addr", f"127.0.0.1:{self.one.port}", *words, "--follow"], stdout=output,
                                      stderr=subprocess.PIPE, text=True, env={"HOME": self.folder})
        self.addCleanup(reader.communicate)
        self.addCleanup(reader.kill)
        return reader, lambda: sorted(path.read_text().split())

    def test_followers_take_up_new_partitions_and_notice_a_new_topic(self):
        self.create(1, "t", "again")
        for topic in "t", "again":
            self.write(topic, [record(b"a")])
        commands = ["tail", "t", "-n", "1"], ["consume", "t"], ["consume", "t", "--group", "g"], ["tail", "again"]
        readers = [self.follow(f"out{number}", *words) for number, words in enumerate(commands)]
        until(lambda: all(printed() == ["a"] for _, printed in readers), "the first record")
        paused, _ = readers.pop()
        paused.send_signal(signal.SIGSTOP)
        self.cli(self.one, "topic", "alter", "t", "-p", "6")
        self.write("t", [record(b"b"), record(b"c")], 5)
        self.cli(self.one, "topic", "delete", "again", "--yes")
        self.cli(self.one, "produce", "again", stdin="x\ny\n")
        until(lambda: all(printed() == ["a", "b", "c"] for _, printed in readers), "the records of the new partition")
        paused.send_signal(signal.SIGCONT)
        self.assertEqual(paused.wait(30), 1)
        self.assertRegex(paused.stderr.read(), "deleted and created again|topic not found")

    def test_consume_gives_back_all_that_was_not_read(self):
        self.create(2, "t")
        producer = Producer({"bootstrap.servers": f"127.0.0.1:{self.one.kafka_port}", "transactional.id": "gaps"})
        producer.init_transactions(30)
        values = [f"{batch}.{number}" for batch in range(3) for number in range(4)]
        for batch in range(3):
            producer.begin_transaction()
            for number in range(4):
                producer.produce("t", f"{batch}.{number}", partition=number % 2)
            producer.commit_transaction(30)
        until(lambda: len(self.lines("tail", "t")) == len(values), "the last commit")
        for group in [], ["--group", "g"]:
            reader = subprocess.Popen([WALRUS_CLI, "--addr", f"127.0.0.1:{self.one.port}", "consume", "t", "-f", *group],
                                      stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env={"HOME": self.folder})
            self.addCleanup(reader.kill)
            read = [os.read(reader.stdout.fileno(), 4).decode().strip() for _ in range(4)]  # the first of a batch across transactions
            reader.stdout.close()
            with reader.stderr:
                self.assertEqual(reader.wait(30), 141, reader.stderr.read())
            self.assertCountEqual(read + self.lines("consume", "t", *group), values)
