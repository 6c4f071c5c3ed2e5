"""librdkafka with group.protocol=consumer against $BOOTSTRAP (../README.md)."""
import time
from collections.abc import Callable

from checks import PATIENCE
from cluster import SERVER, admin, create
from confluent_kafka import Consumer, ConsumerGroupType, Producer, TopicPartition

members: list[Member] = []


class Member:
    def __init__(self, group: str, topic: str, protocol: str = "consumer", **settings: str) -> None:
        self.owned: set[tuple[str, int]] = set()
        self.revoked = 0
        self.consumer = Consumer({**SERVER, "group.id": group, "group.protocol": protocol, "enable.auto.commit": False,
                                  **{name.replace("_", "."): value for name, value in settings.items()}})
        self.consumer.subscribe([topic], on_assign=self.on_assign, on_revoke=self.on_revoke, on_lost=self.on_lost)
        members.append(self)

    def on_assign(self, _: Consumer, partitions: list[TopicPartition]) -> None:
        given = {(each.topic, each.partition) for each in partitions}
        assert not any(given & member.owned for member in members), f"one of {given} has another owner"
        self.owned |= given

    def on_revoke(self, _: Consumer, partitions: list[TopicPartition]) -> None:
        self.owned -= {(each.topic, each.partition) for each in partitions}
        self.revoked += len(partitions)

    def on_lost(self, _: Consumer, partitions: list[TopicPartition]) -> None:
        assert not partitions, "a member was fenced"

    def close(self) -> None:
        self.consumer.close()
        members.remove(self)


def poll_until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, [member.owned for member in members]
        for member in members:
            member.consumer.poll(0.05)


def await_counts(*counts: int) -> None:
    poll_until(lambda: tuple(len(member.owned) for member in members) == counts)


def type_of(group: str) -> ConsumerGroupType:
    return admin.describe_consumer_groups([group])[group].result().type


def only_what_moves_stops(name: str) -> None:
    first = Member(name, name)
    await_counts(6)
    second = Member(name, name)
    await_counts(3, 3)
    third = Member(name, name)
    await_counts(2, 2, 2)
    third.close()
    await_counts(3, 3)
    assert (first.revoked, second.revoked) == (4, 1)
    assert name in [group.group_id for group in admin.list_consumer_groups(types={ConsumerGroupType.CONSUMER}).result().valid]


def static_ranges(name: str) -> None:
    first, second = (Member(name, name, group_instance_id=instance, group_remote_assignor="range") for instance in "ab")
    await_counts(3, 3)
    revoked = first.revoked
    second.close()
    second = Member(name, name, group_instance_id="b", group_remote_assignor="range")
    await_counts(3, 3)
    assert (first.revoked, second.owned) == (revoked, {(name, 3), (name, 4), (name, 5)})


def pattern(name: str) -> None:
    Member(name, f"^{name}.*")
    await_counts(6)
    create(name + "-later", 1)
    await_counts(7)


def transaction_across_a_rebalance(name: str) -> None:
    first = Member(name, name)
    await_counts(6)
    earlier = first.consumer.consumer_group_metadata()
    Member(name, name)
    await_counts(3, 3)
    kept = TopicPartition(*min(first.owned), 0)
    producer = Producer({**SERVER, "transactional.id": name})
    producer.init_transactions(PATIENCE)
    producer.begin_transaction()
    producer.send_offsets_to_transaction([kept], earlier, PATIENCE)
    producer.commit_transaction(PATIENCE)
    assert first.consumer.committed([TopicPartition(name, kept.partition)], PATIENCE)[0].offset == 0


def migration(name: str, strategy: str = "range") -> None:
    """To KIP-848 member by member, and back."""
    def classic() -> Member:
        return Member(name, name, "classic", partition_assignment_strategy=strategy, heartbeat_interval_ms="300")

    classic()
    for start in (classic, lambda: Member(name, name), lambda: Member(name, name), classic):
        start()
        await_counts(3, 3)
        members[0].close()
        await_counts(6)
        poll_until(lambda: type_of(name) == (ConsumerGroupType.CLASSIC if start is classic else ConsumerGroupType.CONSUMER))


def cooperative_migration(name: str) -> None:
    migration(name, "cooperative-sticky")


for check in (only_what_moves_stops, static_ranges, pattern, transaction_across_a_rebalance, migration, cooperative_migration):
    create(f"rdkafka-{check.__name__}", 6)
    check(f"rdkafka-{check.__name__}")
    while members:
        members[0].close()
    print("ok", check.__name__, flush=True)
