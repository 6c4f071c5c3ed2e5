"""Starts the image as an application's test would, and prints the record that it has written and read."""

from confluent_kafka import Consumer, Producer
from testcontainers.community.kafka import KafkaContainer

with KafkaContainer("walrus:0.5.0-dev") as broker:
    servers = {"bootstrap.servers": broker.get_bootstrap_server()}
    producer = Producer(servers)
    producer.produce("greetings", "hello")
    producer.flush(60)
    consumer = Consumer(servers | {"group.id": "test", "auto.offset.reset": "earliest"})
    consumer.subscribe(["greetings"])
    print(consumer.poll(60).value().decode())
    consumer.close()
