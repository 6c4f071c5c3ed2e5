"""Feeds numbers to the program that $CLIENT names, while it and the nodes are killed. Each number must come out once (../README.md)."""
import collections
import os
import pathlib
import shutil
import subprocess
import threading
import time

from checks import JAVA, PATIENCE, ask_runner, eventually, same
from cluster import NODES, ON_WALRUS, SERVER, create, read_to_end, reader
from confluent_kafka import Producer

NAME = os.environ["CLIENT"]
INPUT, OUTPUT = f"{NAME}-in", f"{NAME}-out"
PARTITIONS = 3
STREAMS_KEYS = 20
# A copier ends when it has copied what was there at its last rebalance. So the input stays ahead, and it is started again.
BACKLOG = 5000 if NAME == "copier" else 0
STATE = pathlib.Path(f"{NAME}-state").resolve()
# The arguments of each JVM.
WORKERS = {
    "copier": [["org.apache.kafka.tools.TransactionalMessageCopier", "--broker-list", os.environ["BOOTSTRAP"], "--input-topic", INPUT,
                "--input-partition", "-1", "--output-topic", OUTPUT, "--transactional-id", f"copier-{number}", "--consumer-group", NAME,
                "--transaction-size", "20", "--enable-random-aborts", "--group-mode", "--use-group-metadata"] for number in range(2)],
    "streams-eos": [["CountOnce", INPUT, OUTPUT, f"{STATE}/{number}", str(STREAMS_KEYS)] for number in range(2)],
    "flink": [["--add-opens=java.base/java.util=ALL-UNNAMED", "CopyOnce", INPUT, OUTPUT, str(STATE)]],
}[NAME]


class Worker:
    def __init__(self, number: int) -> None:
        self.arguments, self.log = WORKERS[number], STATE / f"{number}.log"
        self.start()

    def start(self) -> None:
        with self.log.open("a") as log:
            self.process = subprocess.Popen([*JAVA, *self.arguments], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def check_alive(self) -> None:
        if BACKLOG and self.process.poll() == 0:
            self.start()
        assert self.process.poll() is None, f"a worker has ended by itself: {self.log}"

    def kill(self) -> None:
        self.check_alive()
        self.process.kill()
        self.process.wait()


class Feeder(threading.Thread):
    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.sent, self.over, self.producer = 0, threading.Event(), Producer({**SERVER, "enable.idempotence": True, "linger.ms": 50})
        self.start()

    def run(self) -> None:
        while not self.over.wait(0 if self.sent < len(seen) + BACKLOG else 0.01):
            self.producer.produce(INPUT, str(self.sent), key=str(self.sent), partition=self.sent % PARTITIONS)
            self.producer.poll(0)
            self.sent += 1

    def finish(self) -> None:
        self.over.set()
        self.join()
        same("records without an answer", self.producer.flush(PATIENCE), 0)


def wait_for_output(count: int) -> None:
    deadline = time.monotonic() + 3 * PATIENCE
    while len(seen) < count:
        assert time.monotonic() < deadline, f"only {len(seen)} of {count} numbers have come out; logs: {STATE}"
        for worker in workers:
            worker.check_alive()
        for message in live.consume(10_000, timeout=0.3):
            assert not message.error(), message.error()
            number, place = int(message.value()), (message.partition(), message.offset())
            assert number not in seen, f"{number} has come out twice, at {seen[number]} and {place}"
            seen[number] = place


def goes_on() -> None:
    wait_for_output(len(seen) + 1000 if BACKLOG else feeder.sent + 200)


shutil.rmtree(STATE, ignore_errors=True)
STATE.mkdir()
create(INPUT, PARTITIONS)
create(OUTPUT, PARTITIONS)
seen: dict[int, tuple[int, int]] = {}
live, feeder, workers = reader(OUTPUT, PARTITIONS), Feeder(), [Worker(number) for number in range(len(WORKERS))]
goes_on()
for node in range(1, NODES + 1):
    ask_runner(f"kill-node {node}")
    goes_on()
    workers[node % len(workers)].kill()
    workers[node % len(workers)].start()
    ask_runner("heal")
    goes_on()
feeder.finish()
wait_for_output(feeder.sent)
same("numbers that are lost or made up", sorted(seen.keys() ^ range(feeder.sent))[:10], [])
again = collections.Counter((int(each.value()), (each.partition(), each.offset())) for each in read_to_end(OUTPUT, PARTITIONS))
again.subtract(list(seen.items()))
same("what a later reader sees differently", [record for record, count in again.items() if count][:10], [])
aborted = len(read_to_end(OUTPUT, PARTITIONS, level="read_uncommitted")) - feeder.sent
print(f"ok exactly once: {feeder.sent} records, {aborted} more were aborted", flush=True)
for worker in workers:
    worker.kill()
if NAME == "streams-eos" and ON_WALRUS:  # Kafka does not clean its open segment
    eventually("records of the changelog", lambda: len(read_to_end("count-once-counts-changelog", PARTITIONS)), STREAMS_KEYS)
    print("ok the changelog has one record for each key")
