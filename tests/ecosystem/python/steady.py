"""The steady clients of tests/links/README.md, with librdkafka's defaults."""
import itertools
import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer, ShareConsumer

TOPIC, PARTITIONS = os.environ["TOPIC"], range(int(os.environ["PARTITIONS"]))
SETTINGS = {"bootstrap.servers": os.environ["BOOTSTRAP"]}
if os.environ["CA"]:
    SETTINGS |= {"security.protocol": "SSL", "ssl.ca.location": os.environ["CA"]}
if "LIBRDKAFKA_DEBUG" in os.environ:
    SETTINGS["debug"] = os.environ["LIBRDKAFKA_DEBUG"]


def log(*words):
    os.write(1, (" ".join(map(str, (time.time_ns() // 1_000_000, *words))) + "\n").encode())


def write(_):
    def report(error, message):
        log("failed", error) if error else log("write", message.partition(), int(message.value()), message.offset())

    producer = Producer(SETTINGS | {"enable.idempotence": True})
    for number in itertools.count():
        for partition in PARTITIONS:
            producer.produce(TOPIC, f"{number:2000}", None, partition, report)
        time.sleep(0.1)
        producer.poll(0)


def read(group):
    consumer = Consumer(SETTINGS | {"group.id": group, "group.protocol": os.environ["PROTOCOL"], "auto.offset.reset": "earliest"})
    consumer.subscribe([TOPIC])
    while True:
        messages = consumer.consume(500, 0.2)
        for message in messages:
            if message.error():
                log("error", message.error())
            else:
                log("read", f"{group}/{message.partition()}", int(message.value()), message.offset())
        try:
            if messages and not any(each.error for each in consumer.commit(asynchronous=False)):
                log("commit", group)
        except KafkaException as error:
            log("error", error)


def share(group):
    consumer = ShareConsumer(SETTINGS | {"group.id": group})
    consumer.subscribe([TOPIC])
    while True:
        for message in consumer.poll(0.5):
            log("error", message.error()) if message.error() else log("share", message.partition(), int(message.value()), message.offset())


def transact(name):
    producer = Producer(SETTINGS | {"transactional.id": name})
    producer.init_transactions()
    while True:
        producer.begin_transaction()
        for partition in PARTITIONS:
            producer.produce(f"{TOPIC}-transactions", "x" * 2000, None, partition)
        producer.commit_transaction()
        log("transaction", name)
        time.sleep(0.2)


def run(role, name):
    try:
        {"write": write, "read": read, "share": share, "transact": transact}[role](name)
    except KafkaException as error:
        log("failed", role, error)


for argument in sys.argv[1:]:
    threading.Thread(target=run, args=argument.split("="), daemon=True).start()
sys.stdin.read()
os._exit(0)
