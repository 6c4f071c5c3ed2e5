"""The cluster of walrus-nemesis, with the topics and the groups of a run."""
import json
import pathlib
import select
import struct
import subprocess
from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any

import recording
from connection import Connection
from history import EVENTS, PARTITIONS, Partition
from launch.servers import Trouble
from nodes import Client, until

# A segment is evicted without a wait of ten minutes once its partition has 64 later ones. So `events` rolls fast at first.
TOPICS = {
    "events": f"partitions={len(EVENTS)} segment.ms=250 local.retention.ms=1000",
    "table": "segment.ms=1000 cleanup.policy=compact max.compaction.lag.ms=2000 delete.retention.ms=5000",
    "copies": "segment.ms=1000 local.retention.ms=1000",
}
SESSIONS = {"consumer.session.timeout.ms": "10000", "consumer.heartbeat.interval.ms": "2000"}
GROUPS = {
    "consumer": SESSIONS,
    "copier": SESSIONS,
    "share": {"share.session.timeout.ms": "10000", "share.heartbeat.interval.ms": "2000", "share.auto.offset.reset": "earliest",
              "share.record.lock.duration.ms": "10000", "share.delivery.count.limit": "1000"},
}
GROUP_RESOURCE = 32


def text_name(partition: Partition) -> str:
    return partition[0] + (f"#{partition[1]}" if partition[1] else "")


class Cluster:
    def __init__(self, program: str, folder: pathlib.Path, arguments: list[str]) -> None:
        command = [program, "--folder", str(folder), "--partitions", ",".join(map(text_name, PARTITIONS)), *arguments]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.addresses = self.next_line()
        self.text = Client([SimpleNamespace(port=port) for port in self.addresses["client_ports"]])

    def next_line(self) -> Any:
        if not (line := self.process.stdout.readline()):
            raise Trouble(f"walrus-nemesis has ended with {self.process.wait()}")
        return json.loads(line)

    def set_up(self) -> None:
        for topic, configs in TOPICS.items():
            self.text.ask(f"REGISTER {topic} {configs}")
        resources = [{"ResourceType": GROUP_RESOURCE, "ResourceName": group,
                      "Configs": [{"Name": name, "Value": value} for name, value in configs.items()]} for group, configs in GROUPS.items()]
        kafka = Connection(recording.load()["schemas"], self.addresses["kafka_ports"][0], 60)

        def configure() -> bool:
            return not any(each["ErrorCode"] for each in kafka.ask("IncrementalAlterConfigs", 1, {"Resources": resources})["Responses"])

        with kafka.socket:
            until(configure, "the configs of the groups")

    def roll_slowly(self) -> None:
        self.text.ask("ALTER events segment.ms=1000")

    def begin_faults(self) -> None:
        self.process.stdin.write(b"\n")

    def faults(self, seconds: float) -> Any:
        """The faults that were made, or None if they are not over within `seconds`."""
        return self.next_line() if select.select([self.process.stdout], [], [], seconds)[0] else None

    def stop(self) -> list[str]:
        """What the nodes have done wrong."""
        self.process.stdin.close()
        return self.next_line()["violations"]

    def evicted(self) -> Iterator[tuple[Partition, int, int]]:
        """The offsets of the segments that only the bucket has, as far as a node answers."""
        for partition in PARTITIONS:
            if not (reply := self.text.once(f"DESCRIBE {text_name(partition)}")).startswith(b"OK "):
                return
            for segment in json.loads(reply[3:])["segments"]:
                if segment.get("bucket") == "only":
                    yield partition, segment["base_offset"], segment["end_offset"]

    def write(self, partition: Partition, name: str) -> int:
        """One record, once, whose key, header `id` and value are the name. Returns its offset."""
        producer = self.text.ask(f"PRODUCER {name}").decode()
        sized = struct.pack("<I", len(name)) + name.encode()
        record = bytes([2 | 4]) + sized + struct.pack("<HH", 1, 2) + b"id" + sized + name.encode()
        return int(self.text.ask(f"MPUT {text_name(partition)} 1 producer={producer}:0\n", struct.pack("<I", len(record)) + record))
