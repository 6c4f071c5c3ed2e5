"""One node of Kafka and one of Walrus, alike as far as settings go: clients log in by SCRAM, and `admin` may do everything."""

import itertools
import pathlib
import socket
import struct
import threading
import time

import apache_kafka
from connection import PASSWORD
from launch.servers import Server, free_ports, walrusd_command

TRANSACTIONAL_ID_NOT_FOUND = 105
KAFKA_SETTINGS = """listener.security.protocol.map=CLIENTS:SASL_PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT
sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512
listener.name.clients.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
listener.name.clients.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:admin;User:ANONYMOUS
controller.quorum.append.linger.ms=1
group.coordinator.append.linger.ms=0
group.consumer.assignment.interval.ms=0
group.consumer.assignor.offload.enable=false
group.share.assignment.interval.ms=0
group.share.assignor.offload.enable=false
share.coordinator.state.topic.num.partitions=1
transaction.abort.timed.out.transaction.cleanup.interval.ms=200
log.cleaner.backoff.ms=86400000
log.retention.check.interval.ms=86400000
"""


class Kafka(apache_kafka.ApacheKafka):
    format_arguments = ("--add-scram", f"SCRAM-SHA-256=[name=admin,password={PASSWORD}]")

    def __init__(self, parent, jars):
        super().__init__(parent, jars)
        self.settings.write_text(self.settings.read_text() + KAFKA_SETTINGS)
        self.marks, self.marking = itertools.count(1), threading.Lock()

    def prepare(self, connection):
        """Groups and transactions need a topic, and producers a block of ids: all are made when they are first asked for."""
        connection.ask("CreateTopics", 7, {"Topics": [{"Name": "fence", "NumPartitions": 1, "ReplicationFactor": 1}], "timeoutMs": 60000})
        groups = [{"GroupId": str(number)} for number in range(20)]
        while True:
            connection.ask("FindCoordinator", 0, {"Key": "any"})
            connection.ask("FindCoordinator", 6, {"CoordinatorKeys": [f"any:{'A' * 21}Q:0"], "KeyType": 2})
            answers = connection.ask("OffsetFetch", 8,
                                     {"Groups": groups})["Groups"] + [connection.ask("InitProducerId", 0, {"TransactionalId": None})]
            connection.ask("FindCoordinator", 1, {"Key": "any", "KeyType": 1})
            answers += connection.ask("DescribeTransactions", 0, {"TransactionalIds": list(map(str, range(20)))})["TransactionStates"]
            if all(answer["ErrorCode"] in (0, TRANSACTIONAL_ID_NOT_FOUND) for answer in answers):
                return
            time.sleep(0.1)

    def await_changes(self, connection, in_background):
        """The broker applies changes in order. So once it shows the second of two marks, all changes before the first are done."""
        time.sleep(0.1 * in_background)
        fence = {"ResourceType": 2, "ResourceName": "fence"}
        asked = {"Resources": [fence | {"ConfigurationKeys": ["retention.ms"]}]}
        with self.marking:
            for mark in map(str, itertools.islice(self.marks, 2)):
                connection.ask("AlterConfigs", 2, {"Resources": [fence | {"Configs": [{"Name": "retention.ms", "Value": mark}]}]})
                while [config["Value"] for config in connection.ask("DescribeConfigs", 4, asked)["Results"][0]["Configs"]] != [mark]:
                    time.sleep(0.001)

    def await_arrival(self, connection, group):
        """Waits until an unanswered request has arrived. Kafka has many threads, so this can only be made likely."""
        time.sleep(0.1)
        connection.ask("DescribeGroups", 0, {"Groups": [group]})


class Walrus(Server):
    """With one shard, which takes the requests of all connections in the order of their arrival."""

    def __init__(self, parent, walrusd):
        super().__init__(parent)
        self.walrusd = walrusd
        self.port, = free_ports(1)
        pathlib.Path(self.folder, "admin").write_text(f"admin:{PASSWORD}")

    def command(self):
        flags = ["--shards", "1", "--kafka-listeners", f"SASL_PLAINTEXT://127.0.0.1:{self.port}", "--admin-user-file", "admin",
                 "--replication-factor", "1", "--default-retention-ms", "604800000"]
        return ["setpriv", "--pdeathsig", "KILL", *walrusd_command(self.walrusd, "data", 0, 0, *flags)]

    def answers(self):
        return "Kafka clients can connect" in pathlib.Path(self.folder, "output").read_text(errors="replace")

    def served(self):
        """The versions of each API, by its key."""
        with socket.create_connection(("127.0.0.1", self.port)) as link, link.makefile("rb") as answer:
            link.sendall(struct.pack(">ihhih", 10, 18, 0, 1, -1))
            count = struct.unpack(">iihi", answer.read(14))[3]
            return {key: [first, last] for key, first, last in struct.iter_unpack(">hhh", answer.read(6 * count))}

    def await_changes(self, connection, in_background):
        """Walrus has applied a change before it answers."""

    def await_arrival(self, connection, group):
        """The second request is answered after all requests that were under way when the first one arrived."""
        for _ in range(2):
            connection.ask("DescribeGroups", 0, {"Groups": [group]})
