"""Moves from one broker of an older Apache Kafka, with ZooKeeper, to $BOOTSTRAP (../README.md). Its jars are in ./jars."""
import os
import pathlib
import shutil
import subprocess
import sys
import time

from checks import JAVA, PATIENCE, eventually, same
from cluster import ON_WALRUS, read_to_end
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from launch.servers import free_ports
from confluent_kafka.admin import AdminClient, NewTopic

WALRUS = os.environ["BOOTSTRAP"]
STATE = pathlib.Path("state").resolve()
# From 3.0 on Kafka writes only the current format.
FORMATS = ["0.9.0", "0.10.2", "2.8"] if os.environ["CLIENT"].endswith("2.8") else ["3.0"]
ZOOKEEPER_PORT, PORT = free_ports(2)
KAFKA = f"127.0.0.1:{PORT}"
SETTINGS = {
    "org.apache.zookeeper.server.ZooKeeperServerMain": f"""dataDir={STATE}/zookeeper
clientPort={ZOOKEEPER_PORT}
clientPortAddress=127.0.0.1
admin.enableServer=false
""",
    "kafka.Kafka": f"""listeners=PLAINTEXT://{KAFKA}
log.dirs={STATE}/logs
zookeeper.connect=127.0.0.1:{ZOOKEEPER_PORT}
zookeeper.connection.timeout.ms=60000
zookeeper.session.timeout.ms=6000
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
log.cleaner.dedupe.buffer.size=16000000
"""}
servers = {}


def start(program):
    (STATE / f"{program}.properties").write_text(SETTINGS[program])
    with open(STATE / f"{program}.log", "a") as log:
        servers[program] = subprocess.Popen([*JAVA, program, STATE / f"{program}.properties"], stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log)


def settings(address, **more):
    return {"bootstrap.servers": address, "log_level": 0, **more}


def cli(*words, status=0):
    done = subprocess.run([os.environ["WALRUS_CLI"], *words], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert done.returncode == status, f"{words}: {done.stdout}{done.stderr}"
    return done.stdout + done.stderr


def create(topic, **configs):
    admin = AdminClient(settings(KAFKA))
    # A new broker responds before it knows the controller, and create_topics() would wait for the next refresh of the metadata.
    eventually("Kafka has a controller", lambda: admin.list_topics(timeout=120).controller_id >= 0, True)
    admin.create_topics([NewTopic(topic, 1, 1, config=configs)], request_timeout=120)[topic].result()


def write(address, topic, word, count, codec="none", ahead_ms=0):
    producer, errors = Producer(settings(address, **{"compression.type": codec, "linger.ms": 50})), []
    for number in range(count):
        producer.produce(topic, None if number % 7 == 6 else f"{word} {number} " * 20, None if number % 5 == 4 else str(number), 0,
                         timestamp=int(time.time() * 1000) + ahead_ms, on_delivery=lambda error, _: error and errors.append(error))
    same(f"records of {topic} that were not written", (producer.flush(PATIENCE), errors), (0, []))


def read(address, topic):
    """librdkafka shows a time of -1 in the current format, where format 0 has none."""
    return [(each.offset(), max(each.timestamp()[1], 0), each.key(), each.value())
            for each in read_to_end(topic, 1, level="read_committed", **{"bootstrap.servers": address, "check.crcs": True})]


def commit(topic, offset):
    consumer = Consumer(settings(KAFKA, **{"group.id": "billing"}))

    def attempt():
        try:
            return consumer.commit(offsets=[TopicPartition(topic, 0, offset)], asynchronous=False)[0].offset
        except KafkaException as error:  # a new Kafka has no coordinator yet
            return error

    eventually("the committed offset", attempt, offset)
    consumer.close()


def fill():
    """Gives the number of records of each topic."""
    counts = {}
    for version in FORMATS:
        for times in ("CreateTime", "LogAppendTime"):
            topic = f"format-{version}-{times}"
            create(topic, **{"message.format.version": version, "message.timestamp.type": times})
            for codec in ("none", "gzip", "snappy", "lz4"):
                write(KAFKA, topic, codec, 100, codec)
            counts[topic] = 400
    create("orders")
    producer = Producer(settings(KAFKA, **{"transactional.id": "one"}))
    producer.init_transactions(PATIENCE)
    for end in (producer.commit_transaction, producer.abort_transaction, producer.commit_transaction):
        producer.begin_transaction()
        producer.produce("orders", end.__name__, partition=0)
        producer.flush(PATIENCE)
        end(PATIENCE)
    commit("orders", 2)
    return counts | {"orders": 2}


def cut_the_power():
    """Kafka does not sync, so a power cut takes the end of a log. With ZooKeeper the broker keeps its leader epoch."""
    create("cut")
    for _ in range(4):
        write(KAFKA, "cut", "before", 10)
    cli("mirror", "verify")
    cli("mirror", "pause", "old")
    servers["kafka.Kafka"].kill()
    servers["kafka.Kafka"].wait()
    segment = STATE / f"logs/cut-0/{0:020}.log"
    os.truncate(segment, segment.stat().st_size // 2)
    time.sleep(9)  # until ZooKeeper has ended its session
    start("kafka.Kafka")
    write(KAFKA, "cut", "after", 100)
    cli("mirror", "resume", "old")
    assert "the source was truncated" in cli("mirror", "verify", status=1)
    cli("topic", "delete", "cut", "--yes")
    print("ok a power cut at the source stops the partition", flush=True)


def move():
    for program in SETTINGS:
        start(program)
    counts = fill()
    cli("mirror", "add", "old", "--source", KAFKA, "--topics", ".*")
    cut_the_power()
    counts["cut"] = len(read(KAFKA, "cut"))
    assert f"groups: 1, equal records: {sum(counts.values())}" in cli("mirror", "verify", "--records")
    print(cli("mirror", "promote", "--all", "old"), end="")
    for topic, count in counts.items():
        there = read(KAFKA, topic)
        same(f"records of {topic}", (len(there), read(WALRUS, topic)), (count, there))
        print(f"ok {topic}: {count} records are equal", flush=True)
    consumer = Consumer(settings(WALRUS, **{"group.id": "billing"}))
    same("the group's offset", consumer.committed([TopicPartition("orders", 0)], PATIENCE)[0].offset, 2)
    consumer.close()
    for address in (KAFKA, WALRUS):
        write(address, "orders", "tomorrow", 1, ahead_ms=86_400_000)
    print("ok times in the future are accepted, as at the source", flush=True)


if not ON_WALRUS:
    print("nothing to check: Apache Kafka has no such mirror")
    sys.exit()
shutil.rmtree(STATE, ignore_errors=True)
STATE.mkdir()
try:
    move()
finally:
    for server in servers.values():
        server.kill()
        server.wait()
