"""Follows docs/clients/moving-from-kafka.md from three brokers of Apache Kafka to $BOOTSTRAP, under kills (../README.md)."""
import asyncio
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import threading
import time

from aiokafka.admin import AIOKafkaAdminClient
from checks import CODECS, JAVA, PATIENCE, ask_runner, eventually, same
from cluster import ON_WALRUS, admin, read_to_end
from confluent_kafka import ElectionType, Producer, TopicPartition
from confluent_kafka.admin import ConfigResource
from source_cluster import HERE, source_cluster

WALRUS = os.environ["BOOTSTRAP"]
PAGE = pathlib.Path(os.environ["DOCS"], "clients/moving-from-kafka.md").read_text()
PARTITIONS = 3
os.environ["JDK_JAVA_OPTIONS"] = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"  # six JVMs at a time


def cli(*words, statuses=(0,)):
    done = subprocess.run([os.environ["WALRUS_CLI"], *words], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert done.returncode in statuses, f"{words}: {done.stdout}{done.stderr}"
    return done.stdout


def block(heading, language):
    return re.search(rf"```{language}\n(.*?)```", PAGE.split(f"\n## {heading}\n")[1], re.DOTALL)[1].strip()


def follow(heading):
    for line in block(heading, "sh").replace("kafka1:9092", kafka.secure).splitlines():
        assert set(re.findall(r"\S+:\d+", line)) <= {kafka.secure}, f"{line} names a server that this run has not started"
        print("$", line.strip() + "\n" + cli(*shlex.split(line)[1:]), end="", flush=True)


def mirrored():
    status = json.loads(cli("mirror", "status", "--json", statuses=(0, 1)))  # 1: the mirror fails, as some checks want
    return {topic["name"]: topic for topic in status["mirrors"][0]["topics"]}


def java(name, jars, *arguments, at=None):
    with open(f"{name}.log", "w") as log:
        return subprocess.Popen([*JAVA, "-cp", f"../{jars}/jars/*:.", f"-Djava.io.tmpdir={HERE}/state", *map(str, arguments)],
                                env=os.environ | {"BOOTSTRAP": at or kafka.address}, stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def producer_at(address, **settings):
    return Producer({"bootstrap.servers": address, "log_level": 0, "enable.idempotence": True, **settings})


def write(address, topic, numbers, partitions=1):
    producer = producer_at(address, **{"queue.buffering.max.messages": len(numbers)})
    for number in numbers:
        producer.produce(topic, str(number), str(number), number % partitions)
    same("records without an answer", producer.flush(PATIENCE), 0)


def read(address, topic, partitions=PARTITIONS, level="read_committed"):
    return {(each.partition(), each.offset()): (each.timestamp(), each.key(), each.value(), each.headers())
            for each in read_to_end(topic, partitions, level=level, **{"bootstrap.servers": address, "check.crcs": True})}


def feed_every_codec(over):
    producers, number = [producer_at(kafka.address, **{"compression.type": codec, "linger.ms": 100}) for codec in CODECS], 0
    while not over.wait(0.01):
        producer, number = producers[number % len(producers)], number + 1
        for topic in ("orders", "stamped"):
            producer.produce(topic, None if number % 11 == 0 else f"{number} " * 50, str(number), headers=[("n", str(number)), ("0", None)])
        producer.poll(0)
    for producer in producers:
        producer.flush(PATIENCE)


def write_under_kills():
    write(kafka.address, "copier-in", range(300_000), PARTITIONS)
    over = threading.Event()
    feeder = threading.Thread(target=feed_every_codec, args=(over,), daemon=True)
    feeder.start()
    copier = java("copier", "tools", "org.apache.kafka.tools.TransactionalMessageCopier", "--broker-list", kafka.address, "--input-topic",
                  "copier-in", "--input-partition", -1, "--output-topic", "copier-out", "--transactional-id", "copier", "--consumer-group",
                  "copier", "--transaction-size", 20, "--enable-random-aborts", "--group-mode", "--use-group-metadata")
    # The tester takes a pause of Kafka's for the end of its topics, so it sleeps through the kills before it reads them.
    tester = java("tester", "tools", "org.apache.kafka.tools.LogCompactionTester", "--bootstrap-server", kafka.address, "--topics", 3,
                  "--messages", 100_000, "--duplicates", 10, "--percent-deletes", 10, "--compression-type", "lz4", "--sleep", 150)
    for number in (1, 2, 3):
        ask_runner(f"kill-node {number}")
        time.sleep(3)  # each side also fails alone
        if number == 1:
            eventually("the tester's topics", lambda: sum(name.startswith("log-cleaner") for name in mirrored()), 3, 180)
        kafka.kill(number)
        ask_runner("heal")
        kafka.start(number)
    over.set()
    feeder.join()
    same("the copier still runs", copier.poll(), None)
    copier.terminate()
    copier.wait()
    assert tester.wait() == 0, f"the tester has failed: {HERE}/tester.log"


def copy_a_cleaned_topic_anew():
    """Kafka cleans a segment once a later one has a record."""
    topic = next(name for name in kafka.topics() if name.startswith("log-cleaner"))
    write(kafka.address, topic, [-1])
    eventually("Kafka has cleaned", lambda: len(read(kafka.address, topic, 1)) < 20_000, True, 180)
    cli("topic", "delete", topic, "--yes")


def lose_records_at_the_source():
    """Broker 2 misses ten records, leads all the same, and then grows past the end of the copy."""
    kafka.kill(2)
    write(kafka.address, "truncated", range(10))
    eventually("records", lambda: len(read(WALRUS, "truncated", 1)), 20)
    cli("mirror", "pause", "old")
    kafka.brokers[0].end_process(hard=True)
    kafka.brokers[1].start()

    def elect():
        kafka.admin.elect_leaders(ElectionType.UNCLEAN, [TopicPartition("truncated", 0)]).exception()
        return kafka.topics()["truncated"].partitions[0].leader

    eventually("the leader", elect, 2, 180)
    kafka.start(1)
    kafka.admin.delete_topics(["recreated"])["recreated"].result()
    kafka.create("recreated", 1)
    for topic in ("truncated", "recreated", "outrun"):
        write(kafka.address, topic, range(100, 150))
    for deleted in kafka.admin.delete_records([TopicPartition("outrun", 0, 30)]).values():
        deleted.result()
    cli("mirror", "resume", "old")
    eventually("stopped", lambda: sorted(name for name, topic in mirrored().items() if topic["state"] == "stopped"),
               ["outrun", "recreated", "truncated"])
    print(cli("mirror", "status", statuses=(1,)), end="")
    for topic, reason, count in (("truncated", "ends at offset 10", 20), ("recreated", "created again", 10), ("outrun", "10 to 29", 10)):
        same(topic, (reason in mirrored()[topic]["problem"], len(read(WALRUS, topic, 1))), (True, count))
    cli("mirror", "skip", "outrun")
    for topic in ("truncated", "recreated"):
        cli("topic", "delete", topic, "--yes")
    print("ok each loss at the source has stopped its partition", flush=True)


def count_with_streams(address, state, upto):
    """The same numbers come out only if no count is lost or made twice."""
    streams = java(f"streams-{upto}", "streams-eos", "CountOnce", "count-in", "count-out", HERE / "state" / state, 20, at=address)
    eventually("numbers", lambda: len(read(address, "count-out")) >= upto, True, 180)
    streams.kill()
    streams.wait()
    same("numbers", sorted(int(record[2]) for record in read(address, "count-out").values()), list(range(upto)))


def latest_values(records):
    return {key: value for key, value in {(at[0], each[1]): each[2] for at, each in sorted(records.items())}.items() if value}


def compare(name, partitions):
    there, here = read(kafka.address, name, partitions), read(WALRUS, name, partitions, "read_uncommitted")
    configs = [next(iter(side.describe_configs([ConfigResource("topic", name)]).values())).result() for side in (kafka.admin, admin)]
    for config in ("cleanup.policy", "retention.ms", "message.timestamp.type", "segment.ms"):
        same(f"{config} of {name}", configs[1][config].value, configs[0][config].value)
    compacted = "compact" in configs[0]["cleanup.policy"].value  # each side has cleaned at its own times
    offsets = there.keys() & here.keys() if compacted else there.keys() | here.keys()
    same(f"offsets of {name} that differ", [at for at in offsets if there.get(at) != here.get(at)][:10], [])
    assert latest_values(there) == latest_values(here), f"keys of {name} differ"
    aborted = len(read(kafka.address, name, partitions, "read_uncommitted")) - len(there)
    print(f"ok {name}: {len(offsets)} records are equal, {aborted} more were aborted", flush=True)


def offsets_of(address, group):
    """With aiokafka: confluent-kafka appends stray bytes to the metadata of an offset, also to Apache Kafka's."""
    async def ask():
        client = AIOKafkaAdminClient(bootstrap_servers=address)
        await client.start()
        try:
            return await client.list_consumer_group_offsets(group)
        finally:
            await client.close()

    return asyncio.run(ask())


if not ON_WALRUS:
    print("nothing to check: Apache Kafka has no such mirror")
    sys.exit()
shutil.rmtree("state", ignore_errors=True)
os.mkdir("state")
with source_cluster() as kafka:
    (HERE.parent / "old").write_text(block("Before you begin", "properties"))
    shutil.copy("ca.crt", HERE.parent / "kafka-ca.crt")
    for name in ("orders", "copier-in", "copier-out", "count-in", "count-out", "scratch"):
        kafka.create(name, PARTITIONS, config={"min.insync.replicas": "2"})
    kafka.create("stamped", PARTITIONS, config={"message.timestamp.type": "LogAppendTime"})
    for name in ("truncated", "recreated", "outrun"):
        kafka.create(name, 1, replica_assignment=[[1, 2]])
        write(kafka.address, name, range(10))
    follow("Copy")
    cli("mirror", "alter", "old", "--refresh-ms", "1000")
    write_under_kills()
    copy_a_cleaned_topic_anew()
    lose_records_at_the_source()
    write(kafka.address, "count-in", range(3000), PARTITIONS)
    count_with_streams(kafka.address, "kept", 3000)
    write(kafka.address, "count-in", range(3000, 4000), PARTITIONS)
    follow("Cut over")
    for name, topic in sorted(kafka.topics().items()):
        if not name.startswith(("__", "scratch")):
            compare(name, len(topic.partitions))
    for name in ("copier", "count-once"):
        assert offsets_of(kafka.address, name)
        same(f"offsets of {name}", offsets_of(WALRUS, name), offsets_of(kafka.address, name))
count_with_streams(WALRUS, "kept", 4000)
write(WALRUS, "count-in", range(4000, 5000), PARTITIONS)
count_with_streams(WALRUS, "new", 5000)
print("ok Kafka Streams goes on with its state directory, and without it")
