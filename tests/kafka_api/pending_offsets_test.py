"""A consumer of librdkafka waits for an offset that is in an open transaction."""

from confluent_kafka import Consumer, Producer, TopicPartition

from node_case import NodeCase


class PendingOffsets(NodeCase):
    def test_a_change_of_the_assignment_does_not_reset_a_partition_that_waits(self):
        node = self.start()
        self.assertEqual(self.kafka(node).create("t", 2, 1), 0)
        settings = {"bootstrap.servers": f"127.0.0.1:{node.kafka_port}", "log_level": 0}
        producer = Producer(settings | {"transactional.id": "copier"})
        producer.init_transactions(60)
        producer.begin_transaction()
        for partition in 0, 0, 0, 1:
            producer.produce("t", b"value", partition=partition)
        producer.commit_transaction(60)
        consumer = Consumer(settings | {"group.id": "g", "auto.offset.reset": "earliest", "enable.auto.commit": False})
        self.addCleanup(consumer.close)
        consumer.committed([TopicPartition("t", 0)], 60)  # connects to the coordinator
        producer.begin_transaction()
        producer.send_offsets_to_transaction([TopicPartition("t", 0, 2)], consumer.consumer_group_metadata(), 60)

        consumer.incremental_assign([TopicPartition("t", 0)])
        self.assertIsNone(consumer.poll(0.5))
        consumer.incremental_assign([TopicPartition("t", 1)])
        read = consumer.consume(2, 2)  # time for a retry of the OffsetFetch
        producer.commit_transaction(60)
        read += consumer.consume(2 - len(read), 60)
        self.assertCountEqual([(each.partition(), each.offset()) for each in read], [(0, 2), (1, 0)])
