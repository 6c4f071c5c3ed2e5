"""Produces with kafka-python and reads it back, with the latest versions of the requests and with old ones: produce_and_consume.py PORT"""

import sys

from kafka import KafkaConsumer, KafkaProducer, TopicPartition


def produce_and_consume(topic, **settings):
    producer = KafkaProducer(acks="all", compression_type="gzip", **settings)
    sent = [producer.send(topic, key=b"%d" % i, value=b"value %d" % i, headers=[("n", b"%d" % i)]) for i in range(1000)]
    producer.flush()
    assert [future.get(10).offset for future in sent] == list(range(1000))
    assert producer.partitions_for(topic) == {0}
    producer.close()

    partition = TopicPartition(topic, 0)
    consumer = KafkaConsumer(auto_offset_reset="earliest", consumer_timeout_ms=10000, **settings)
    consumer.assign([partition])
    assert consumer.beginning_offsets([partition]) == {partition: 0}
    assert consumer.end_offsets([partition]) == {partition: 1000}
    for i in range(1000):
        record = next(consumer)
        assert (record.offset, record.key, record.value) == (i, b"%d" % i, b"value %d" % i), record
        assert record.headers == [("n", b"%d" % i)], record
    time = consumer.offsets_for_times({partition: record.timestamp})[partition]
    assert time.timestamp == record.timestamp, time
    consumer.close()


server = f"127.0.0.1:{sys.argv[1]}"
produce_and_consume("logs", bootstrap_servers=server)
produce_and_consume("old-logs", bootstrap_servers=server, api_version=(0, 11))
