"""The image in the layouts of Compose files for apache/kafka: one node, three, and brokers beside a controller."""

import signal
import unittest

from containers import ENTRYPOINT, Container, run
from nodes import until

NUMBERS = "".join(f"{number}\n" for number in range(100))


def kcat(port, *words, **how):
    return run("kcat", "-b", f"127.0.0.1:{port}", *words, **how)


class ComposeTest(unittest.TestCase):
    def start(self, *arguments, **more):
        container = Container(*arguments, **more).start()
        self.addCleanup(container.stop)
        return container

    def service(self, number, voters, roles="broker,controller", **more):
        listeners = {"broker": "INSIDE://:9091,HOST://:9092", "controller": "CONTROLLER://:9093"}
        variables = {"KAFKA_NODE_ID": number, "KAFKA_PROCESS_ROLES": roles, "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
                     "KAFKA_CONTROLLER_QUORUM_VOTERS": ",".join(f"{voter}@kafka-{voter}:9093" for voter in voters),
                     "KAFKA_LISTENERS": ",".join(listeners[role] for role in roles.split(",")), "KAFKA_NUM_PARTITIONS": 6}
        if "broker" in roles:
            variables |= {"KAFKA_ADVERTISED_LISTENERS": f"INSIDE://kafka-{number}:9091,HOST://localhost:{29090 + number}",
                          "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,INSIDE:PLAINTEXT,HOST:PLAINTEXT"}
        return self.start(f"kafka-{number}", variables, ports={9092: 29090 + number}, **more)

    def write(self, port):
        kcat(port, "-P", "-t", "numbers", "-X", "sticky.partitioning.linger.ms=0", input=NUMBERS)

    def expect_numbers(self, port, group="readers"):
        self.assertCountEqual(kcat(port, "-G", group, "-o", "beginning", "-e", "-q", "numbers").split(), NUMBERS.split())

    def test_one_node_keeps_its_records_in_the_volume_of_kafka(self):
        for first in True, False:
            broker = self.service(1, [1], volumes={"/var/lib/kafka/data": "kafka-data"})
            broker.await_log("Kafka Server started")
            self.assertEqual(broker.execute("walrus-health").returncode, 0)
            if first:
                self.write(29091)
            self.expect_numbers(29091)
            self.assertEqual(broker.stop(signal.SIGTERM), 0, broker.log())

    def test_three_voters_are_one_cluster_that_survives_a_crash(self):
        brokers = [self.service(number, [0, 1, 2]) for number in range(3)]
        for broker in brokers:
            broker.await_log("Kafka Server started")
        self.assertEqual(brokers[0].execute("walrus-cli", "--addr", "127.0.0.1:8080", "status", "--wait", "60").returncode, 0)
        self.write(29090)
        brokers[0].stop()
        self.expect_numbers(29091)

    def test_brokers_join_their_controller(self):
        for node in [self.service(1, [1], "controller"), self.service(2, [1], "broker"), self.service(3, [1], "broker")]:
            node.await_log("Kafka Server started")
        until(lambda: "2 brokers" in kcat(29092, "-L"), "both brokers are listed")
        self.write(29092)
        for group in "abcdef":
            self.expect_numbers(29093, group)

    def test_dev_needs_only_a_published_port(self):
        self.start("any", {}, [*ENTRYPOINT, "--dev"], ports={9092: 9092}).await_log("bootstrap.servers=localhost:9092")
        self.write(9092)
        self.expect_numbers(9092)

    def test_a_mounted_file_of_settings_is_refused(self):
        broker = Container("kafka", {}, volumes={"/mnt/shared/config": "config"})
        (broker.root / "mnt/shared/config/server.properties").touch()
        self.assertEqual(broker.start().process.wait(60), 2)
        self.assertIn("server.properties is not read", broker.log())
