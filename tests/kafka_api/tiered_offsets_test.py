"""ListOffsets tells which records are on the nodes, and which are in the bucket."""

import json
import time

from kafka_versions import VersionsCase
from nodes import until

EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING_UPLOAD = -4, -5, -6


def offsets(client, topic):
    """The three offsets, each with its leader epoch."""
    def ask(which):
        asked = {"ReplicaId": -1, "Topics": [{"Name": topic, "Partitions": [{"PartitionIndex": 0, "Timestamp": which}]}]}
        found = client.ask("ListOffsets", 11, asked)["Topics"][0]["Partitions"][0]
        assert (found["ErrorCode"], found["Timestamp"]) == (0, -1), found
        return found["Offset"], found["LeaderEpoch"]
    return [ask(which) for which in (EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING_UPLOAD)]


class TieredOffsetsTest(VersionsCase):
    def test_the_offsets_follow_uploads_evictions_and_trims(self):
        (self.folder / "bucket").mkdir()
        node = self.start("--bucket", self.folder / "bucket", "--backup-interval-s", "1", "--max-segment-entries", "1")
        client = self.client(node.kafka_port)
        until(lambda: node.metrics().get("backup", {}).get("recovery_point_ms"), "the bucket is in use")
        tiered, kept = client.create("tiered", local_retention_ms=0), client.create("kept", remote_storage_enable="false")
        paused = client.create("paused", local_retention_ms=0, remote_log_copy_disable="true")
        first = client.partitions("tiered")[0]["LeaderEpoch"]
        self.assertEqual(offsets(client, "tiered"), [(0, first), (-1, -1), (0, first)])
        for topic in [kept] * 2 + [paused] * 70 + [tiered] * 70:
            client.write(topic, int(time.time() * 1000))
        until(lambda: offsets(client, "tiered") == [(70, first + 70), (69, first + 69), (70, first + 70)], "all segments are evicted")
        self.assertEqual(json.dumps(json.loads(self.cli(node, "topic", "describe", "tiered", "--json"))).count('"only"'), 70)
        self.assertEqual(offsets(client, "kept"), [(0, first), (-1, -1), (-1, -1)])
        self.assertEqual(offsets(client, "paused")[0], (0, first))
        self.cli(node, "topic", "alter", "paused", "remote.log.copy.disable=false")
        until(lambda: offsets(client, "paused")[0] == (70, first + 70), "its evictions begin")
        client.ask("DeleteRecords", 2, {"Topics": [{"Name": "tiered", "Partitions": [{"PartitionIndex": 0, "Offset": 70}]}]})
        self.assertEqual(offsets(client, "tiered"), [(70, first + 70), (-1, -1), (70, first + 70)])
