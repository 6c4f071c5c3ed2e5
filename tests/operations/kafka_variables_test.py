"""What the image's entry point makes of the variables of Kafka's images. tests/package/image runs the image itself."""

import os
import pathlib
import re
import shutil
import socket
import subprocess

from node_case import WALRUSD, NodeCase

SOURCE = pathlib.Path(__file__).parents[2]
BROKER = {"KAFKA_PROCESS_ROLES": "broker,controller"}


class KafkaVariablesTest(NodeCase):
    def setUp(self):
        super().setUp()
        self.bin = self.folder / "opt/walrus/bin"  # so the folder is the image's root
        self.bin.mkdir(parents=True)
        for name in "walrus-start", "walrus-as-kafka", "walrus-zookeeper-lock":  # without walrus-health, which would call a fixed port
            shutil.copy(SOURCE / "packaging/container" / name, self.bin)
        (self.bin / "walrusd").write_text(f'#!/bin/sh\nexec "{WALRUSD}" --check-config "$@"\n')
        (self.bin / "walrusd").chmod(0o755)
        self.launcher = []
        self.name_host("kafka")

    def name_host(self, name):
        self.mount("bin/uname", f"#!/bin/sh\necho {name}\n").chmod(0o755)

    def obey_permissions(self):
        """As the image's user does, and root does not."""
        if os.geteuid() == 0:
            self.launcher = ["setpriv", "--bounding-set=-dac_override,-dac_read_search", "--inh-caps=-all"]
            if subprocess.run([*self.launcher, "true"], capture_output=True).returncode != 0:
                self.skipTest("root needs CAP_SETPCAP to give up its right to read all files")

    def enter(self, variables, *words):
        return subprocess.run([*self.launcher, self.bin / "walrus-start", *words], capture_output=True, text=True, timeout=60,
                              env={"PATH": f"{self.folder}/bin:/usr/bin:/bin"} | variables)

    def mount(self, path, text):
        file = self.folder / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def expect_refusal(self, variables, words, *flags):
        done = self.enter(variables, *flags)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn(words, done.stderr)

    def expect(self, variables, wanted, unused=()):
        done = self.enter(variables)
        self.assertEqual(done.returncode, 0, done.stderr)
        found = dict(re.findall(r"^(\S+) +(.+?)  ", done.stdout, re.MULTILINE))
        self.assertEqual({name: found[name] for name in wanted}, wanted)
        self.assertCountEqual(re.findall(r"(\S+) has no effect", done.stderr), unused)
        return done.stderr

    def test_only_a_container_with_peers_opens_its_internal_port(self):
        self.expect({}, {"raft-host": "127.0.0.1"})
        self.expect({"WALRUS_NODE_ID": "2", "WALRUS_JOIN": "a:6000"}, {"raft-host": "0.0.0.0"})
        self.name_host("walrus-0")
        self.expect({}, {"raft-host": "0.0.0.0"})

    def test_a_command_runs_in_place_of_the_node(self):
        self.assertEqual(self.enter(BROKER, "sh", "-c", "echo a  b").stdout, "a b\n")

    def test_voters_and_listeners_as_people_type_them(self):
        self.expect({"KAFKA_NODE_ID": "2\r", "KAFKA_CONTROLLER_QUORUM_VOTERS": "'1@one:9093, 2@two:9093'",
                     "KAFKA_CONTROLLER_LISTENER_NAMES": "ctl", "KAFKA_LISTENERS": "CTL://:9093,\n inside://:9091,TC-0://[::]:9092\n",
                     "KAFKA_ADVERTISED_LISTENERS": '"INSIDE://two:9091,TC-0://localhost:29092,CTL://two:9093"',
                     "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "CTL:PLAINTEXT,INSIDE:plaintext,SSL:SSL,SASL_SSL:SASL_SSL"},
                    {"node-id": "2", "join": "one:9093, two:9093", "raft-port": "9093", "raft-advertise-host": "two", "client-port": "8080",
                     "kafka-listeners": "inside://:9091, TC-0://[::]:9092", "kafka-advertise": "INSIDE://two:9091, TC-0://localhost:29092"})

    def test_listeners_follow_from_the_advertised_ones(self):
        self.expect({"KAFKA_ADVERTISED_LISTENERS": "A://one:1,B://two:2"}, {"kafka-listeners": "A://:1, B://:2"})
        self.expect({"KAFKA_NUM_PARTITIONS": "3"}, {"kafka-advertise": "PLAINTEXT://localhost:9092", "default-partitions": "3"})

    def test_each_variable_is_obeyed_or_named(self):
        self.expect(BROKER | {"KAFKA_LOG_RETENTION_MINUTES": "2", "KAFKA_LOG_RETENTION_HOURS": "1", "KAFKA_MESSAGE_MAX_BYTES": "200000000",
                              "KAFKA_AUTO_CREATE_TOPICS_ENABLE": "False", "KAFKA_BROKER_RACK": "a", "WALRUS_RACK": "b", "CLUSTER_ID": "c",
                              "KAFKA_LOG_DIRS": f"{self.folder}/a b", "KAFKA_LOG_CLEANUP_POLICY": "$(exit 1)", "KAFKA_OPTS": "-Xmx1g"},
                    {"default-retention-ms": "120000", "kafka-max-message-bytes": "33554432", "disable-kafka-topic-creation": "true",
                     "rack": "b", "data-dir": f"{self.folder}/a b"},
                    ["KAFKA_LOG_RETENTION_HOURS", "KAFKA_BROKER_RACK", "CLUSTER_ID", "KAFKA_LOG_CLEANUP_POLICY", "KAFKA_OPTS"])

    def test_each_number_reaches_a_setting_and_is_in_the_manual(self):
        numbers = re.findall(r"^  translate_number (\w+) (\w+)", (self.bin / "walrus-as-kafka").read_text(), re.MULTILINE)
        self.assertGreater(len(numbers), 10)
        for theirs, ours in numbers:
            self.assertIn(f" WALRUS_{ours}\n", self.enter({f"KAFKA_{theirs}": "2" if "FACTOR" in theirs else "2000"}).stdout)
            self.assertIn(f"`{theirs}`", (SOURCE / "docs/clients/testing.md").read_text())

    def test_security_and_wrong_values_stop_the_start(self):
        (self.folder / "meta.properties").touch()
        for name, value, words in [
                ("SSL_KEYSTORE_PASSWORD", "s3cret", "cannot obey KAFKA_SSL_KEYSTORE_PASSWORD"), ("SUPER_USERS", "a", "cannot obey"),
                ("AUTHORIZER_CLASS_NAME", "a", "cannot obey"), ("OPTS", "-Djava.security.auth.login.config=a", "cannot obey"),
                ("LISTENER_NAME_A_SCRAM-SHA-256_SASL_JAAS_CONFIG", "s3cret", "cannot obey"), ("LISTENERS", "SSL://a:1", "needs --tls-cert"),
                ("LISTENER_SECURITY_PROTOCOL_MAP", "PLAINTEXT:SASL_PLAINTEXT", "needs WALRUS_ADMIN_USER"),
                ("LISTENERS", "localhost:9092", "is not NAME://HOST:PORT"), ("NUM_PARTITIONS", "1+1", "is not a whole number"),
                ("AUTO_CREATE_TOPICS_ENABLE", "maybe", "neither true nor false"), ("LOG_DIRS", str(self.folder), "has Kafka's files")]:
            with self.subTest(name):
                done = self.enter({f"KAFKA_{name}": value})
                self.assertEqual(done.returncode, 2)
                self.assertIn(words, done.stderr)
                self.assertNotIn("s3cret", done.stderr)

    def test_no_mounted_file_of_a_broker_is_left_unread(self):
        self.mount("etc/kafka/client.properties", "security.protocol=SASL_SSL")
        self.expect({}, {"kafka-port": "9092"})
        for path in ("mnt/shared/config/server", "opt/kafka/config/server", "opt/kafka/config/kraft/broker", "etc/kafka/kafka",
                     "bitnami/kafka/config/server", "opt/bitnami/kafka/config/server", "kafka/config/controller"):
            file = self.mount(f"{path}.properties", "listeners=SASL_PLAINTEXT://:9092")
            for variables in {}, BROKER, {"WALRUS_SHARDS": "1"}:
                self.expect_refusal(variables, f"{file} is not read")
            file.unlink()
        file = self.mount("elsewhere/server.properties", "")
        self.expect_refusal({"KAFKA_MOUNTED_CONF_DIR": str(file.parent)}, f"{file} is not read")

    def test_a_file_that_secures_a_broker_is_found_under_any_name(self):
        self.mount("config/client.conf", "KafkaClient { };\n# sasl.enabled.mechanisms=PLAIN\nsasl.mechanism=PLAIN\n")
        for path, text in (("opt/kafka/config/server-sasl.properties", "a=b\r\n sasl.enabled.mechanisms = PLAIN\r\n"),
                           ("etc/kafka/secrets/kafka_jaas.conf", "KafkaServer {\n};"),
                           ("config/.hidden/server.config", "super.users=User:admin"), ("conf/.kafka.jaas", "KafkaServer {\n};"),
                           ("config/server.properties", "listeners=SASL_SSL://:9093")):
            file = self.mount(path, text)
            self.expect_refusal(BROKER, f"{file} secures a broker")
            self.assertIn(f"{file} secures a broker", self.expect({"WALRUS_ADMIN_USER": "root:a-long-password"}, {}))
            self.assertEqual(self.enter({}, "--admin-user-file", self.mount("admin", "root:a-long-password")).returncode, 0)
            self.expect_refusal({}, "could be open", "--admin-user-file", "")
            file.unlink()
        self.expect({}, {"kafka-port": "9092"})
        self.expect_refusal({"EXTRA_ARGS": "-Djava.security.auth.login.config=/jaas.conf"}, "names a JAAS file")
        self.expect_refusal({"KAFKA_CONF_FILE": str(self.mount("elsewhere/any", ""))}, "any is not read")

    def test_each_entry_point_warns_once_of_an_unread_file(self):
        self.mount("config/any.properties", "authorizer.class.name=x")
        variables = {"PATH": "/usr/bin:/bin", "WALRUS_ADMIN_USER": "root:a-long-password"} | BROKER
        for name in "walrus-start", "walrus-as-kafka":  # Testcontainers starts the second
            done = subprocess.run([self.bin / name], env=variables, capture_output=True, text=True, timeout=60)
            self.assertEqual((done.returncode, done.stderr.count("secures a broker")), (0, 1), done.stderr)

    def test_each_way_to_secure_a_broker_is_found_as_people_save_it(self):
        file = self.mount("config/ANY.PROPERTIES", "")
        for text in ("listeners=IN://:9092\nlistener.security.protocol.map=SSL:SSL, IN:SSL", "listener.name.out.ssl.client.auth=required",
                     "listener.name.out.plain.sasl.jaas.config=x", "security.inter.broker.protocol=SSL", "listeners=ssl://:9093",
                     "listeners=PLAINTEXT://:9092,\\\n  SSL://:9093", "authorizer.class.name x", "# a\\\nssl.client.auth: requested",
                     "KAFKA_SASL_ENABLED_MECHANISMS=PLAIN", "/* a */ KafkaServer {\n};", "sasl_ssl.KafkaServer\n{\n};",
                     "KafkaServer // a\n{\n};", '"KafkaServer" {', r"listeners=SSL\://\:9093"):
            for encoding, newline in ("utf-8", "\n"), ("utf-8-sig", "\r\n"), ("utf-16", "\r\n"), ("utf-8", "\r"):
                with self.subTest(text=text, encoding=encoding, newline=newline):
                    file.write_text(text, encoding=encoding, newline=newline)
                    self.expect_refusal({}, "secures a broker")
        file.write_text("listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL\n"
                        "listeners=PLAINTEXT://no-ssl:9092\nssl.client.auth=none\nauthorizer.class.name =\n"
                        "log4j.logger.kafka.server.KafkaServer=INFO\nbootstrap.servers=kafkaserver\n// KafkaServer {\n")
        self.expect({}, {"kafka-port": "9092"})

    def test_what_cannot_be_read_is_not_taken_for_harmless(self):
        self.obey_permissions()
        elsewhere = {"KAFKA_CONF_FILE": str(self.folder / "elsewhere/any")}
        for path, closed, modes in (("config/a.conf", "config", (0o000, 0o100, 0o400)), ("conf/a/b/c.conf", "conf/a/b", (0o000, 0o100)),
                                    ("mnt/config/a.conf", "mnt", (0o000,)), ("etc/kafka/secrets/a.conf", "etc/kafka/secrets", (0o000,)),
                                    ("etc/kafka/a.conf", "etc/kafka", (0o000, 0o100)), ("config/a.conf", "config/a.conf", (0o000,)),
                                    ("etc/walrus/other", "etc/walrus", (0o000,)), ("elsewhere/other", "elsewhere", (0o000,))):
            self.mount(path, "")
            for mode in modes:
                (self.folder / closed).chmod(mode)
                try:
                    self.expect_refusal(elsewhere, f"{self.folder / closed} may have settings")
                finally:
                    (self.folder / closed).chmod(0o755)
        (self.folder / "config/lost+found").mkdir(mode=0o000)  # as each volume with ext4 has
        self.addCleanup((self.folder / "config/lost+found").chmod, 0o755)
        self.expect({}, {"kafka-port": "9092"})

    def test_a_link_is_followed_or_refused(self):
        self.obey_permissions()
        data = self.mount("config/..data/secrets/jaas.conf", "KafkaServer {\n};").parents[1]  # as Kubernetes mounts a Secret
        for name in "secrets", "secrets/jaas.conf":
            link = self.folder / "config" / pathlib.Path(name).name
            link.symlink_to(f"..data/{name}")
            self.expect_refusal({}, "jaas.conf secures a broker")
            data.chmod(0o000)
            try:
                self.expect_refusal({}, "may have settings")
            finally:
                data.chmod(0o755)
            link.unlink()

    def test_a_file_of_walrus_is_obeyed_or_refused(self):
        file = str(self.mount("etc/walrus/walrusd.toml", 'client-host = "127.0.0.1"\n[admin]\nport = 0\n'))
        self.expect_refusal({}, "name it in WALRUS_CONFIG")
        self.assertEqual(self.enter({}, f"--config={file}").returncode, 0)
        self.expect({"WALRUS_CONFIG": file}, {"client-host": "127.0.0.1", "admin-port": "0", "kafka-host": "0.0.0.0"})
        self.expect({"WALRUS_CONFIG": file, "WALRUS_CLIENT_HOST": "0.0.0.0"}, {"client-host": "0.0.0.0"})

    def test_no_variable_that_secures_a_broker_is_passed_over(self):
        for name, value, words in (("KAFKA_CFG_LISTENERS", "SASL_PLAINTEXT://:9092", "needs WALRUS_ADMIN_USER"),
                                   ("KAFKA_CFG_ADVERTISED_LISTENERS", "SSL://a:1", "needs --tls-cert"),
                                   ("KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP", "A:SASL_SSL", "secures A, which is no listener"),
                                   ("KAFKA_AUTHORIZER_CLASS_NAME", "a", "cannot obey KAFKA_AUTHORIZER_CLASS_NAME")):
            for more in {}, {"WALRUS_SHARDS": "1"}:
                self.expect_refusal({name: value} | more, words)
        self.expect_refusal({"KAFKA_LISTENERS": "A://:1", "KAFKA_CFG_LISTENERS": "SSL://:1"}, "KAFKA_LISTENERS overrides it")
        self.expect_refusal({"KAFKA_CFG_LISTENERS": "A://:1", "KAFKA_CFG_ADVERTISED_LISTENERS": "SSL://a:1"}, "SSL is advertised")
        self.expect_refusal({"KAFKA_LISTENERS": "OUTSIDE://:9092", "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "OUTSDE:SASL_PLAINTEXT"},
                            "secures OUTSDE, which is no listener")
        self.expect_refusal({"WALRUS_ADMIN_USR": "root:secret"}, "did you mean WALRUS_ADMIN_USER?")
        self.expect_refusal({"WALRUS_ADMIN_USER": ""}, "names no administrator")

    def test_each_refusal_has_its_own_reason(self):
        for name, words in (("CLIENT_USERS", "Kafka's logins"), ("TLS_TYPE", "Kafka's TLS"),
                            ("CFG_SASL_KERBEROS_SERVICE_NAME", "Walrus has neither Kerberos"),
                            ("CREATE_TOPIC_POLICY_CLASS_NAME", "Walrus cannot load Java"),
                            ("CFG_LISTENERS_FILE", "Listeners are not read"), ("SECURITY_INTER_BROKER_PROTOCOL", "Security protocols")):
            self.expect_refusal({f"KAFKA_{name}": "a"}, f"cannot obey KAFKA_{name}. {words}")
        harmless = {"KAFKA_SSL_CLIENT_AUTH": "none", "KAFKA_ZOOKEEPER_SET_ACL": "false", "KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND": "true"}
        self.expect(harmless, {}, harmless)

    def test_bitnamis_names_are_obeyed_unless_the_plain_one_is_set(self):
        self.expect({"KAFKA_CFG_NODE_ID": "0", "KAFKA_CFG_LISTENERS": "OUT://:1", "KAFKA_CFG_NUM_IO_THREADS": "2", "WALRUS_SHARDS": "1",
                     "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP": "OUT:PLAINTEXT,SSL:SSL",
                     "KAFKA_CFG_NUM_PARTITIONS": "2", "KAFKA_NUM_PARTITIONS": "3"},
                    {"node-id": "10000", "kafka-listeners": "OUT://:1", "default-partitions": "3"},
                    ["KAFKA_CFG_NUM_IO_THREADS", "KAFKA_CFG_NUM_PARTITIONS"])

    def test_no_records_are_left_behind_for_bitnamis_names(self):
        self.mount("var/lib/walrus/node_1/any", "")
        self.expect({"KAFKA_CFG_NODE_ID": "1"}, {"data-dir": f"{self.folder}/var/lib/walrus"})
        self.expect_refusal({"KAFKA_CFG_NODE_ID": "0"}, "has the records of node 1")

    def test_a_changed_id_does_not_begin_an_empty_cluster_beside_the_records(self):
        self.mount("volume/node_7/any", "")
        volume = {"KAFKA_LOG_DIRS": f"{self.folder}/volume"}
        self.expect(volume | {"KAFKA_NODE_ID": "7"}, {"data-dir": f"{self.folder}/volume"})
        self.expect_refusal(volume | {"KAFKA_NODE_ID": "1"}, "has the records of node 7")

    def test_an_authorizer_passes_only_if_the_broker_is_open_in_kafka(self):
        authorizer = BROKER | {"KAFKA_AUTHORIZER_CLASS_NAME": "kafka.security.authorizer.AclAuthorizer"}
        for opening in {"KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND": "True"}, {"KAFKA_SUPER_USERS": "User:a; User:ANONYMOUS"}:
            self.assertIn("the broker is open", self.expect(authorizer | opening, {}))
            self.expect_refusal(opening | {"KAFKA_AUTHORIZER_CLASS_NAME": "my.AclAuthorizer"}, "Only Kafka's own authorizer")
            for more in {"KAFKA_LISTENERS": "SSL://:1"}, {"WALRUS_ADMIN_USER": "root:a-long-password"}:
                self.expect_refusal(authorizer | opening | more, "beside logins or TLS")
        for closing in {}, {"KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND": "false"}, {"KAFKA_SUPER_USERS": "User:ANONYMOUS2"}:
            self.expect_refusal(authorizer | closing, "if it allows everyone")

    def test_brokers_on_one_zookeeper_do_not_become_several_clusters_in_silence(self):
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        broker = {"KAFKA_ZOOKEEPER_CONNECT": f"127.0.0.1:{closed.getsockname()[1]}", "KAFKA_LISTENERS": "A://:1"}
        unused = ["KAFKA_ZOOKEEPER_CONNECT"]
        self.assertRegex(self.expect(broker, {}), "cannot tell whether another broker .* refused\n.* a cluster of its own")
        self.expect_refusal(broker | {"KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "3"}, "one of several")
        broker["KAFKA_BROKER_ID"] = "2"
        self.expect_refusal(broker, "since its id is 2")
        self.assertIn("three replicas", self.expect(broker | {"WALRUS_JOIN": "a:6000"}, {"join": "a:6000"}, unused))
        self.mount("var/lib/walrus/node_2/any", "")
        self.assertIn("a cluster of its own", self.expect(broker, {}))

    def test_a_node_joins_the_only_controller_unless_it_is_that_one(self):
        node = BROKER | {"KAFKA_NODE_ID": "2", "KAFKA_LISTENERS": "CONTROLLER://:1,A://:9"}
        for name, value, joined in (("VOTERS", "1@127.0.0.2:1", "127.0.0.2:1"), ("VOTERS", "2@two:1", "none"),
                                    ("BOOTSTRAP_SERVERS", "127.0.0.1:2", "127.0.0.1:2"), ("BOOTSTRAP_SERVERS", "127.0.0.1:1", "none")):
            self.expect(node | {f"KAFKA_CONTROLLER_QUORUM_{name}": value}, {"join": joined, "raft-host": "0.0.0.0"})
        self.expect_refusal({"KAFKA_PROCESS_ROLES": "broker"}, "is no controller and names none")

    def test_a_directory_that_cannot_be_written_is_named(self):
        self.obey_permissions()
        (self.folder / "volume").mkdir(mode=0o555)
        self.expect_refusal({"KAFKA_LOG_DIRS": f"{self.folder}/volume/logs"}, f"cannot write to {self.folder}/volume: ")

    def test_only_a_container_without_name_and_settings_advertises_localhost(self):
        self.expect({}, {"kafka-advertise": "kafka"})
        self.name_host("f00dfeed0123")
        self.expect({}, {"kafka-advertise": "PLAINTEXT://localhost:9092"})
        self.assertIn("clients on the host need", self.expect({"WALRUS_SHARDS": "1"}, {"kafka-advertise": "f00dfeed0123"}))

    def test_a_throw_away_broker_obeys_and_refuses_them_too(self):
        self.assertRegex(self.enter({"KAFKA_NUM_PARTITIONS": "3"}, "--dev").stdout, "default-partitions +3 ")
        self.assertIn("cannot obey", self.enter({"KAFKA_AUTHORIZER_CLASS_NAME": "a"}, "--dev").stderr)

    def test_a_container_that_is_set_up_for_walrus_stays_as_it_is(self):
        self.assertIn("without effect", self.expect({"WALRUS_SHARDS": "1", "KAFKA_SASL_USERNAME": "client"}, {"kafka-port": "9092"}))
        self.assertEqual(self.expect({"KAFKA_PORT": "tcp://a:1", "KAFKA_SERVICE_HOST": "a"}, {"kafka-port": "9092"}), "")
