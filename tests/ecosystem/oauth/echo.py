"""Writes numbers with librdkafka and reads each back in a group, until it is ended. Its argument is a file of properties."""
import itertools
import os
import pathlib
import sys
import time

from confluent_kafka import Consumer, Producer

config = dict(line.split("=", 1) for line in pathlib.Path(sys.argv[1]).read_text().splitlines() if line)
config |= {"bootstrap.servers": os.environ["BOOTSTRAP"], "client.id": "librdkafka"}
producer = Producer(config | {"enable.idempotence": True})
consumer = Consumer(config | {"group.id": "librdkafka", "group.protocol": "consumer", "auto.offset.reset": "earliest"})
consumer.subscribe(["librdkafka"])
for number in itertools.count():
    producer.produce("librdkafka", str(number))
    producer.flush()
    print(consumer.poll(60).value().decode(), flush=True)
    consumer.commit(asynchronous=False)
    time.sleep(0.1)
