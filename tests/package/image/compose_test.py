"""The image in the layouts of Compose files for the images of Apache, Confluent and Bitnami."""

import signal
import subprocess
import unittest

from containers import ENTRYPOINT, GATEWAY, SCRATCH, Container, fetched, name_address, prepare_network, run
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

    def test_no_variable_is_needed_and_the_usual_health_checks_pass(self):
        broker = self.start("f00dfeed0123", {}, ports={9092: 9092}, user="1000:0")
        broker.await_log("Kafka Server started")
        self.write(9092)
        self.expect_numbers(9092)
        for check in ("nc -z localhost {}", "/usr/bin/kafka-broker-api-versions --bootstrap-server localhost:{}",
                      "kafka-topics.sh --list --bootstrap-server=localhost:{} | grep -x numbers", "cub kafka-ready -b localhost:{} 1 0",
                      "/opt/kafka/bin/kafka-cluster.sh cluster-id --bootstrap-server localhost:{}"):
            self.assertEqual([broker.execute("sh", "-c", check.format(port)).returncode for port in (9092, 9099)], [0, 1], check)

    def test_a_container_with_a_file_to_apply_is_healthy_once_that_is_done(self):
        prepare_network()
        (files := SCRATCH / "to-apply").mkdir()
        (files / "cluster.toml").write_text('[[topics]]\nname = "orders"\npartitions = 6\n')
        (files / "admin").write_text("admin:secret\r\n")
        run("sh", "-ec", "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=broker -keyout tls.key "
            "-out tls.crt -addext subjectAltName=DNS:broker; chmod 644 *", cwd=files)
        secured = {"WALRUS_TLS_CERT": "/mnt/tls.crt", "WALRUS_TLS_KEY": "/mnt/tls.key", "WALRUS_TLS_CA": "/mnt/tls.crt",
                   "WALRUS_ADMIN_USER_FILE": "/mnt/admin"}
        for variables, login in ({"KAFKA_PROCESS_ROLES": "broker,controller"}, []), (secured, ["--user=admin"]):
            broker = self.start("broker", variables | {"NODE_APPLY_FILE": "/mnt/cluster.toml"}, volumes={"/mnt": "to-apply"})
            until(lambda: not broker.running() or broker.execute("walrus-health").returncode == 0, "it is healthy")
            self.assertIn("cluster.toml is applied", broker.log())
            dumped = broker.execute("env", "WALRUS_PASSWORD=secret", "walrus-cli", "--addr=broker:9091", *login, "dump")
            self.assertIn("partitions = 6", dumped.stdout, dumped.stderr)
            broker.stop()

    def test_another_user_keeps_records_in_a_new_volume(self):
        for path, more in ("/bitnami", {}), ("/bitnami/kafka", {}), ("/var/lib/kafka/logs", {"KAFKA_LOG_DIRS": "/var/lib/kafka/logs"}):
            for first in True, False:
                broker = self.start("kafka", {"KAFKA_CFG_NODE_ID": 0, "KAFKA_CFG_GROUP_INITIAL_REBALANCE_DELAY_MS": 0} | more,
                                    ports={9092: 9092}, volumes={path: path.replace("/", "_")}, user="1001:1001")
                broker.await_log("Kafka Server started")
                if first:
                    self.write(9092)
                self.expect_numbers(9092)
                broker.stop(signal.SIGTERM)

    def expect_one_cluster(self, variables):
        """As in Compose, the name of a service is not its host name."""
        brokers = [Container(f"f00dfeed012{number}", {"KAFKA_BROKER_ID": number} | variables) for number in (1, 2, 3)]
        for number, broker in enumerate(brokers, 1):
            name_address(broker.address, f"kafka{number}")
            self.addCleanup(broker.start().stop)
        for broker in brokers:
            broker.await_log("Kafka Server started")
            self.assertEqual(broker.execute("cub", "kafka-ready", "-b", "localhost:9092", "3", "30").returncode, 0, broker.log())

    def test_brokers_of_a_zookeeper_are_one_cluster_with_the_advice_of_the_refusal(self):
        self.expect_one_cluster({"KAFKA_ZOOKEEPER_CONNECT": "zookeeper:2181", "KAFKA_LISTENERS": "PLAINTEXT://:9092",
                                 "WALRUS_JOIN": "kafka1:6000,kafka2:6000,kafka3:6000"})

    def test_zookeeper_admits_one_broker_whatever_its_id(self):
        def broker(number, chroot="", **more):
            return self.start("kafka", {"KAFKA_BROKER_ID": number, "KAFKA_ZOOKEEPER_CONNECT": f"{GATEWAY}:2181{chroot}"}, **more)

        def expect_refusal(container):
            self.assertEqual(container.process.wait(60), 2, container.log())
            self.assertIn("another broker uses the same ZooKeeper", container.log())

        def expect_start(container):
            container.await_log("Kafka Server started")
            self.assertNotIn("cannot tell", container.log())
            return container

        jars, volumes = fetched("zookeeper") / "jars/*", {"/var/lib/kafka/data": "beside-zookeeper"}
        prepare_network()
        zookeeper = self.enterContext(subprocess.Popen(
            ["java", "-Dzookeeper.admin.enableServer=false", "-cp", jars, "org.apache.zookeeper.server.ZooKeeperServerMain",
             "2181", SCRATCH / "zookeeper", "2000"], stdout=subprocess.DEVNULL))
        self.addCleanup(zookeeper.kill)
        until(lambda: run("ss", "-Hltn", "sport", "2181"), "ZooKeeper listens")
        first = expect_start(broker(0))
        for other in broker(1), broker(0):
            expect_refusal(other)
        expect_start(broker(1, "/another/cluster"))
        first.stop()
        expect_start(broker(1, volumes=volumes)).stop()  # The session of the first has not expired yet.
        expect_start(broker(1, volumes=volumes))

    def test_a_broker_starts_if_its_zookeeper_was_removed(self):
        broker = self.start("kafka", {"KAFKA_BROKER_ID": 0, "KAFKA_ZOOKEEPER_CONNECT": "removed-service:2181"})
        broker.await_log("Kafka Server started")
        self.assertIn("cannot tell whether another broker uses ZooKeeper: removed-service:2181", broker.log())

    def test_no_new_broker_starts_while_its_zookeeper_is_down(self):
        for broker in [self.start("kafka", {"KAFKA_BROKER_ID": number, "KAFKA_ZOOKEEPER_CONNECT": f"{GATEWAY}:2182"}) for number in (0, 1)]:
            self.assertEqual(broker.process.wait(120), 2, broker.log())
            self.assertIn(f"ZooKeeper is down ({GATEWAY}:2182", broker.log())

    def test_controllers_that_name_only_the_first_are_one_cluster(self):
        self.expect_one_cluster({"KAFKA_CFG_PROCESS_ROLES": "controller,broker", "KAFKA_CFG_LISTENERS": "A://:9092,CONTROLLER://:9093",
                                 "KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS": "kafka1:9093"})

    def test_plain_logins_work_with_the_advice_of_the_refusal(self):
        self.start("kafka", {"KAFKA_CFG_ADVERTISED_LISTENERS": "SASL_PLAINTEXT://localhost:9092", "WALRUS_ADMIN_USER": "root:a-password",
                             "WALRUS_ALLOW_PLAIN_WITHOUT_TLS": "true"}, ports={9092: 9092}).await_log("Kafka Server started")
        login = ["-Xsecurity.protocol=SASL_PLAINTEXT", "-Xsasl.mechanism=PLAIN", "-Xsasl.username=root", "-Xsasl.password=a-password"]
        self.assertIn("1 brokers", kcat(9092, "-L", *login))
        with self.assertRaisesRegex(AssertionError, "Failed to acquire metadata"):
            kcat(9092, "-L", "-m", "2")

    def test_a_file_that_the_command_writes_is_refused(self):
        command = "echo 'KafkaServer {' >/opt/bitnami/kafka/config/jaas.conf; exec /entrypoint.sh /run.sh"
        broker = self.start("kafka", {}, ["sh", "-c", command])
        self.assertEqual(broker.process.wait(60), 2)
        self.assertIn("jaas.conf secures a broker", broker.log())

    def test_a_mounted_file_of_settings_is_refused(self):
        broker = Container("kafka", {}, volumes={"/mnt/shared/config": "config"})
        (broker.root / "mnt/shared/config/server.properties").touch()
        self.assertEqual(broker.start().process.wait(60), 2)
        self.assertIn("server.properties is not read", broker.log())
