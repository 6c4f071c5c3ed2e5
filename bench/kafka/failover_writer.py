"""A writer of bench/scripts/bench_failover.py, with librdkafka: BOOTSTRAP NAME RATE [SETTING=VALUE…].

Sends RATE records a second, with the keys NAME/NUMBER, until stdin ends. Prints a line for each delivery report: the record's
number, when it was due and when it was reported in milliseconds, and 1 if it was delivered or else 0.
"""
import functools
import os
import select
import sys
import time

from confluent_kafka import Producer

TOPIC = "measured"
VALUE = os.urandom(1024)


def now() -> int:
    return time.time_ns() // 1_000_000


def report(number: int, due: int, error: object, _: object) -> None:
    print(number, due, now(), int(error is None), flush=True)


def main() -> None:
    bootstrap, name, rate, *settings = sys.argv[1:]
    producer = Producer({"bootstrap.servers": bootstrap, "log_level": 2} | dict(each.split("=") for each in settings))
    producer.list_topics(TOPIC, timeout=60)
    began, number = now(), 0
    while not select.select([sys.stdin], [], [], 0)[0]:
        due = began + number * 1000 // int(rate)
        producer.poll(max(0, due - now()) / 1000)
        if now() >= due:
            try:
                producer.produce(TOPIC, VALUE, f"{name}/{number}", on_delivery=functools.partial(report, number, due))
                number += 1
            except BufferError:
                producer.poll(0.1)
    producer.flush()


if __name__ == "__main__":
    main()
