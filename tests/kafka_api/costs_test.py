"""No request costs far more than its size, and none keeps other clients waiting."""

import select

from kafka.protocol.admin import DeleteTopicsRequest, DescribeConfigsRequest, DescribeGroupsRequest
from kafka.protocol.consumer import FetchRequest, JoinGroupRequest, ListOffsetsRequest, OffsetCommitRequest, OffsetFetchRequest
from kafka.protocol.metadata import ApiVersionsRequest, MetadataRequest
from kafka.protocol.producer import ProduceRequest

from kafka_port import LATEST, batch
from node_case import NodeCase
from nodes import until

GZIP, MESSAGE_TOO_LARGE = 1, 10


class Costs(NodeCase):
    def setUp(self):
        super().setUp()
        self.one = self.start("--shards", "1")
        self.asking, self.other = self.kafka(self.one), self.kafka(self.one)
        self.assertEqual(self.asking.create("wide", 200), 0)

    def test_an_item_that_is_named_again_is_answered_once(self):
        commit = OffsetCommitRequest[2]("group", -1, "", -1, [("wide", [(0, 1, "m" * 4000)])])
        until(lambda: self.asking.call(commit).topics[0].partitions[0].error_code == 0, "the group has a coordinator")
        for ask in (lambda n: MetadataRequest[1](["wide"] * n), lambda n: DescribeGroupsRequest[0](["group"] * n),
                    lambda n: DescribeConfigsRequest[0]([(2, "wide", None)] * n),
                    lambda n: OffsetFetchRequest[2]("group", [("wide", [0] * n)]),
                    lambda n: OffsetFetchRequest[2]("group", [("wide", [0])] * n)):
            with self.subTest(type(ask(1)).__name__):
                self.asking.call(ask(1))
                once = self.asking.answer_bytes
                many = ask(3000)
                self.assertIsNotNone(self.asking.call(many))
                self.assertLess(self.asking.answer_bytes, once + 2 * len(many.encode()))

    def test_more_items_than_a_cluster_can_have_cost_their_connection_alone(self):
        names = [str(number) for number in range(30_000)]
        for request in (MetadataRequest[1](names), DeleteTopicsRequest[1](names, 1000), DescribeGroupsRequest[0](names),
                        ListOffsetsRequest[1](-1, [("wide", [(0, LATEST)] * 30_000)])):
            self.assertIsNone(self.kafka(self.one).call(request), request.API_KEY)
        self.assertEqual(self.other.produce("wide", batch([b"x"])), (0, 0))

    def test_one_fetch_brings_as_much_of_a_partition_as_the_client_allows(self):
        records = batch([bytes(100_000)])
        for written in range(1, 41):  # wherever the segment's file ends
            self.assertEqual(self.asking.produce("wide", records)[0], 0)
            for batches in (1, 10, 30):
                response = self.asking.call(FetchRequest[4](-1, 0, 1, 50 << 20, 0, [("wide", [(0, 0, batches * len(records))])]))
                self.assertEqual(len(response.responses[0].partitions[0].records), min(batches, written) * len(records))

    def test_responses_grow_for_a_consumer_that_reads_them_up_to_a_bound(self):
        for _ in range(40):
            self.assertEqual(self.asking.produce("wide", batch([bytes(500_000)]))[0], 0)
        request = FetchRequest[4](-1, 0, 1, 50 << 20, 0, [("wide", [(0, 0, 50 << 20)])])
        for mebibytes in (4, 8, 16, 16):
            self.asking.call(request)
            self.assertAlmostEqual(self.asking.answer_bytes / (mebibytes << 20), 1, delta=0.15)

    def test_a_member_has_few_protocols(self):
        protocols = [(str(number), b"") for number in range(30_000)]
        self.assertEqual(self.asking.call(JoinGroupRequest[2]("group", 9000, 9000, "", "consumer", protocols)).error_code, 23)

    def test_others_are_served_while_batches_are_inflated_and_a_request_has_a_bound_for_that(self):
        packed = batch([bytes(4 << 20)], codec=GZIP)
        self.asking.send(ProduceRequest[7](None, -1, 60000, [("wide", [(partition, packed) for partition in range(200)])]))
        served = 0
        while not select.select([self.asking.socket], [], [], 0)[0]:
            served += self.other.call(ApiVersionsRequest[0]()).error_code == 0
        errors = [partition.error_code for partition in self.asking.receive().responses[0].partition_responses]
        self.assertEqual(errors, [0] * 63 + [MESSAGE_TOO_LARGE] * 137)
        self.assertGreater(served, 3)

    def test_a_small_batch_does_not_overtake_one_that_is_inflated_in_steps(self):
        self.asking.begin_produce("wide", batch([bytes(8 << 20)], codec=GZIP))
        self.asking.begin_produce("wide", batch([b"second"]))
        self.assertEqual([self.asking.end_produce(), self.asking.end_produce()], [(0, 0), (0, 1)])
