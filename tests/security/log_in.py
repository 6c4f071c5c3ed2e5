"""Produces and consumes with kafka-python over SASL_SSL: log_in.py PORT CA MECHANISM"""

import sys

from kafka import KafkaConsumer, KafkaProducer

port, authority, mechanism = sys.argv[1:]
login = {
    "bootstrap_servers": f"localhost:{port}",
    "security_protocol": "SASL_SSL",
    "ssl_cafile": authority,
    "sasl_mechanism": mechanism,
    "sasl_plain_username": "shop",
    "sasl_plain_password": "secret",
}
topic = f"shop.{mechanism}"

producer = KafkaProducer(acks="all", **login)
assert producer.send(topic, value=b"hello").get(20).offset == 0
producer.close()

consumer = KafkaConsumer(topic, group_id=f"shop.{mechanism}", auto_offset_reset="earliest", consumer_timeout_ms=20000, **login)
assert next(consumer).value == b"hello"
consumer.close()
