"""A transactional producer of librdkafka, which writes to partition 0 of one topic."""

from confluent_kafka import Producer


class Transactional:
    def __init__(self, node, name, topic="t", **settings):
        self.topic = topic
        self.producer = Producer({"bootstrap.servers": f"127.0.0.1:{node.kafka_port}", "transactional.id": name,
                                  "transaction.timeout.ms": 900_000, "linger.ms": 0, "log_level": 0} | settings)
        self.producer.list_topics(topic, 60)
        self.producer.init_transactions(60)

    def begin(self, *values):
        self.producer.begin_transaction()
        for value in values:
            self.producer.produce(self.topic, value.encode(), partition=0)
        assert self.producer.flush(60) == 0
        return self.producer
