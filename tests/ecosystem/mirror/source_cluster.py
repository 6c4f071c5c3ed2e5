"""Three brokers of Apache Kafka, with a listener on which the user `mirror` logs in over TLS and has the ACLs that the manual names."""
import contextlib
import pathlib
import re

from checks import eventually
from launch.clusters import configure_kafka_nodes, running
from launch.servers import free_ports
from confluent_kafka.admin import AclBinding, AdminClient, NewTopic
from ecosystem_clusters import KEEPS_ACLS, make_certificates

HERE = pathlib.Path(__file__).resolve().parent
SETTINGS = f"""{KEEPS_ACLS}listener.security.protocol.map=CLIENTS:PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_SSL
sasl.enabled.mechanisms=SCRAM-SHA-512
listener.name.secure.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
connections.max.reauth.ms=20000
ssl.keystore.type=PEM
ssl.keystore.location={HERE}/node.pem
transaction.state.log.replication.factor=3
default.replication.factor=3
log.cleaner.dedupe.buffer.size=16000000
log.cleaner.min.cleanable.ratio=0.01
log.roll.ms=5000
"""


class Source:
    def __init__(self, brokers, secure_port):
        self.brokers, self.secure = brokers, f"127.0.0.1:{secure_port}"
        self.address = ",".join(f"127.0.0.1:{broker.port}" for broker in brokers)
        self.admin = AdminClient({"bootstrap.servers": self.address, "log_level": 0})
        eventually("brokers", lambda: len(self.admin.list_topics(timeout=120).brokers), 3)
        acls = [AclBinding(kind, "*", "LITERAL", "User:mirror", "*", operation, "ALLOW")
                for kind, operation in (("TOPIC", "READ"), ("TOPIC", "DESCRIBE_CONFIGS"), ("GROUP", "DESCRIBE"))]
        acls.append(AclBinding("BROKER", "kafka-cluster", "LITERAL", "User:mirror", "*", "DESCRIBE", "ALLOW"))
        for created in self.admin.create_acls(acls).values():
            created.result()

    def create(self, topic, partitions, **how):
        self.admin.create_topics([NewTopic(topic, partitions, **how)])[topic].result()

    def topics(self):
        return self.admin.list_topics(timeout=120).topics

    def kill(self, number):
        self.brokers[number - 1].end_process(hard=True)
        eventually("brokers", lambda: len(self.admin.list_topics(timeout=120).brokers), 2, 120)

    def start(self, number):
        self.brokers[number - 1].start()
        eventually("topics short of replicas", lambda: [name for name, topic in self.topics().items() if any(
            len(each.isrs) < len(each.replicas) or each.leader < 0 for each in topic.partitions.values())], [], 300)


@contextlib.contextmanager
def source_cluster():
    make_certificates(HERE)
    (HERE / "node.pem").write_text((HERE / "node.key").read_text() + (HERE / "node.crt").read_text())
    brokers, ports = configure_kafka_nodes(str(HERE), HERE.parent / "tools/jars", 3), free_ports(3)
    for broker, port in zip(brokers, ports):
        settings = re.sub(r"(?m)^((advertised\.)?listeners=.*)", rf"\1,SECURE://127.0.0.1:{port}", broker.settings.read_text())
        broker.settings.write_text(settings + SETTINGS)
        broker.format_arguments += ("--add-scram", "SCRAM-SHA-512=[name=mirror,password=secret]")
    with running(brokers):
        yield Source(brokers, ports[0])
