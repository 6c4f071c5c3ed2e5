"""Kafka's tools for share groups against $BOOTSTRAP, and two VerifiableShareConsumers while nodes are killed (../README.md)."""
import collections

from history import named
from kafka_tools import BOOTSTRAP, ON_WALRUS, ask_runner, eventually, run_checks, same, table, tool
from programs import PATIENCE, Program, start_producer


def prepare(name: str, partitions: int, configs: str = "") -> None:
    tool(f"kafka-topics --create --topic {name} --partitions {partitions}")
    tool(f"kafka-configs --alter --entity-type groups --entity-name {name} --add-config share.auto.offset.reset=earliest{configs}")


def offsets(group: str, column: str) -> list[str]:
    return [row[column] for row in table(tool(f"kafka-share-groups --describe --group {group}").split("members.")[-1])]


def share_tools() -> None:
    def consume(count: int, more: str = "") -> list[str]:
        return tool(f"kafka-console-share-consumer --topic tasks --group tasks --max-messages {count} --timeout-ms 60000 {more}").split()

    prepare("tasks", 1, ",errors.deadletterqueue.topic.name=tasks-dead" if ON_WALRUS else "")
    assert "share.auto.offset.reset=earliest" in tool("kafka-configs --describe --entity-type groups --entity-name tasks")
    tool("kafka-console-producer --topic tasks --compression-codec zstd", "a\nb\nc\n")
    same(consume(3), ["a", "b", "c"])
    eventually(lambda: offsets("tasks", "START-OFFSET"), ["3"])
    assert "tasks" in tool("kafka-share-groups --list").split()
    assert {"GROUP": "tasks", "TYPE": "Share", "PROTOCOL": "share"} in table(tool("kafka-groups --list"))
    eventually(lambda: "Empty" in tool("kafka-share-groups --describe --group tasks --state"), True)
    tool("kafka-share-groups --reset-offsets --group tasks --topic tasks --to-earliest --execute")
    same(offsets("tasks", "LAG"), ["3"])
    same(consume(3, "--reject"), ["a", "b", "c"])
    eventually(lambda: offsets("tasks", "LAG"), ["0"])
    if ON_WALRUS:
        same(sorted(tool("kafka-console-consumer --topic tasks-dead --from-beginning --max-messages 3").split()), ["a", "b", "c"])
    assert "Successful" in tool("kafka-share-groups --delete-offsets --group tasks --topic tasks")
    tool("kafka-share-groups --delete --group tasks")
    assert "tasks" not in tool("kafka-share-groups --list").split()


def records_in(events: list[dict], name: str) -> list[tuple[int, int]]:
    return [(each["partition"], offset) for event in named(events, name) if event.get("success", True)
            for each in event["partitions"] for offset in each["offsets"]]


def verifiable_share_consumers() -> None:
    def events() -> list[dict]:
        return [event for consumer in consumers for event in consumer.events()]

    def values(events: list[dict], name: str) -> set[tuple[int, int, str]]:
        return {(each["partition"], each["offset"], each["value"]) for each in named(events, name)}

    def written() -> set[tuple[int, int, str]]:
        return values(producer.events(), "producer_send_success")

    def await_delivery(wanted: set[tuple[int, int, str]]) -> None:
        eventually(lambda: sorted(wanted - values(events(), "record_data"))[:5], [], PATIENCE)

    def goes_on() -> None:
        before = written()
        eventually(lambda: {record[0] for record in written() - before}, {0, 1, 2}, PATIENCE)
        await_delivery(written())

    prepare("shared", 3, ",share.record.lock.duration.ms=15000")
    producer = start_producer("shared")
    # With renewals, commitSync() can leave the client hanging (docs/clients/groups.md).
    consumers = [Program(f"share-{number}", "VerifiableShareConsumer", "shared", "--group-id", "shared", "--verbose",
                         "--acknowledgement-mode", *how)
                 for number, how in enumerate((["sync"], ["async", "--ack-pattern", "accept,reject,renew"]))]
    eventually(lambda: all(named(consumer.events(), "record_data") for consumer in consumers), True, PATIENCE)
    same(len(table(tool("kafka-share-groups --describe --group shared --members"))), 2)
    for node in range(1, len(BOOTSTRAP.split(",")) + 1):
        for request in (f"kill-node {node}", "heal"):
            ask_runner(request)
            goes_on()
    producer.stop()
    await_delivery(written())
    eventually(lambda: offsets("shared", "LAG"), ["0"] * 3, PATIENCE)
    for consumer in consumers:
        consumer.stop()
    # The second consumer reports renewals as acknowledgements, too.
    confirmed = collections.Counter(records_in(consumers[0].events(), "offsets_acknowledged"))
    confirmed.update(record for record in records_in(consumers[1].events(), "offsets_acknowledged") if record[1] % 3 != 2)
    print(f"{len(written())} written, {len(records_in(events(), 'records_consumed'))} deliveries, {len(confirmed)} confirmed")
    same(set(confirmed.values()), {1})


run_checks(share_tools, verifiable_share_consumers)
