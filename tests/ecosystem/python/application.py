"""The roles of tests/histories/README.md, with librdkafka. The arguments name those to run."""
import contextlib
import itertools
import json
import os
import sys
import threading
import time
import zlib

from confluent_kafka import AcknowledgeType, Consumer, KafkaException, Producer, ShareConsumer, TopicPartition

CLIENT = "librdkafka"
PARTITIONS = {"events": 3, "table": 1, "copies": 1}
TIMEOUT = 15
phase = os.environ["PHASE"]  # later the last line of stdin


class Session:
    """The life of one consumer or producer of a role; of both, in the copier."""

    def __init__(self, role, number):
        self.role, self.number, self.began = role, number, time.monotonic()
        self.ids, self.closing, self.polled = itertools.count(), contextlib.ExitStack(), []

    def log(self, event, **fields):
        line = {"time": time.time_ns() // 1_000_000, "client": CLIENT, "role": self.role, "session": self.number, "event": event}
        os.write(1, (json.dumps(line | fields) + "\n").encode())

    def lasts(self, seconds):
        return phase != "faults" or time.monotonic() < self.began + seconds

    def new_id(self):
        return f"{CLIENT}/{self.role}/{self.number}/{next(self.ids)}"

    def settings(self):
        debug = {"debug": os.environ["LIBRDKAFKA_DEBUG"]} if "LIBRDKAFKA_DEBUG" in os.environ else {"log_level": 4}
        return {"bootstrap.servers": os.environ["BOOTSTRAP"], "client.id": f"{self.role}-{self.number}", "socket.timeout.ms": 10_000,
                "topic.metadata.refresh.interval.ms": 1000, "metadata.max.age.ms": 60_000, "reconnect.backoff.max.ms": 1000, **debug,
                "metadata.recovery.strategy": "none"}  # 2.16 can hang while it bootstraps again after all nodes were down

    def producer(self, transactional):
        own = {"transactional.id": f"{CLIENT}-{self.role}", "transaction.timeout.ms": 20_000} if transactional else {}
        producer = Producer(self.settings() | {"enable.idempotence": True} | own)
        self.closing.callback(producer.purge)
        if transactional:
            producer.init_transactions(TIMEOUT)
        return producer

    def send(self, producer, topic, partition, key=None, size=100, **fields):
        """A size of None makes a tombstone."""
        name = self.new_id()
        value = None if size is None else (name.encode() * size)[:size]

        def report(error, message):
            self.log("error", id=name, text=str(error)) if error else self.log("sent", id=name, offset=message.offset())

        self.log("send", id=name, topic=topic, partition=partition, key=key, size=size, crc=crc(value), **fields)
        producer.produce(topic, value, key, partition, report, headers={"id": name})

    def consumer(self, **own):
        consumer = Consumer(self.settings() | {"enable.auto.commit": False} | {key.replace("_", "."): own[key] for key in own})
        self.closing.callback(consumer.close)
        return consumer

    def member(self, **own):
        def assigned(_, partitions):
            self.log("assigned", partitions=[each.partition for each in partitions])

        def revoked(_, partitions):
            gone = [each.partition for each in partitions]
            self.log("revoked", partitions=gone)
            self.polled = [message for message in self.polled if message.partition() not in gone]

        consumer = self.consumer(group_id=self.role, auto_offset_reset="earliest", **own)
        consumer.subscribe(["events"], on_assign=assigned, on_revoke=revoked)
        return consumer

    def note(self, message, **fields):
        """Returns whether the message is a record."""
        if message.error():
            self.log("error", text=str(message.error()))
            if message.error().fatal():
                raise KafkaException(message.error())
            return False
        self.log("read", topic=message.topic(), partition=message.partition(), offset=message.offset(), crc=crc(message.value()),
                 id=dict(message.headers())["id"].decode(), key=message.key() and message.key().decode(), **fields)
        return True

    def poll(self, consumer):
        time.sleep(0.2)  # records wait in the client, where a seek would drop them
        self.polled = []
        while len(self.polled) < 200 and (message := consumer.poll(0)) is not None:
            if self.note(message):
                self.polled.append(message)
        return self.polled


def crc(value):
    return None if value is None else zlib.crc32(value)


def next_offsets(messages):
    return {message.partition(): message.offset() + 1 for message in messages}


def positions(offsets):
    return [TopicPartition("events", partition, offset) for partition, offset in offsets.items()]


def flush(producer, seconds):
    if producer.flush(seconds) > 0:
        raise TimeoutError("records are not acknowledged")


def produce(session):
    producer = session.producer(transactional=False)
    for turn in itertools.takewhile(lambda _: phase != "finish", itertools.count()):
        for partition in range(PARTITIONS["events"]):
            session.send(producer, "events", partition, size=600_000 if turn % 60 == partition * 20 else 100)
        session.send(producer, "table", 0, f"{CLIENT}-{turn % 7}", None if turn % 5 == 4 else 100)
        time.sleep(0.25)
        flush(producer, 300) if turn % 4 == 3 else producer.poll(0)
    flush(producer, 300)


def produce_rarely(session):
    producer = session.producer(transactional=False)
    for turn in itertools.takewhile(lambda _: phase != "finish", itertools.count()):
        began_in = phase
        for _ in range(3 if turn else 1):
            for partition in range(1 if began_in == "faults" else 0, PARTITIONS["events"]):
                session.send(producer, "events", partition)
            time.sleep(0.3)
            with contextlib.suppress(KafkaException):  # the response may wait behind that to a batch
                producer.list_topics("events", timeout=0.2)
        flush(producer, 300)
        end = time.monotonic() + (4 << turn % 3)
        while time.monotonic() < end and phase in (began_in, "faults"):
            producer.poll(0.1)


def transact(session):
    producer = session.producer(transactional=True)
    for turn in itertools.takewhile(lambda _: phase != "finish", itertools.count()):
        transaction = session.new_id()
        producer.begin_transaction()
        for partition in range(PARTITIONS["events"]):
            session.send(producer, "events", partition, transaction=transaction)
        session.send(producer, "table", 0, f"{CLIENT}-{turn % 7}", None if turn % 5 == 4 else 100, transaction=transaction)
        flush(producer, TIMEOUT)
        if turn % 3 == 1:
            session.log("abort", transaction=transaction)
            producer.abort_transaction(TIMEOUT)
        else:
            session.log("commit", transaction=transaction)
            producer.commit_transaction(TIMEOUT)
            session.log("committed", transaction=transaction)
        time.sleep(0.3)


def read(session):
    isolation = "read_uncommitted" if session.role.endswith("uncommitted") else "read_committed"
    consumer = session.consumer(group_id="unused", auto_offset_reset="error", isolation_level=isolation)
    consumer.assign([TopicPartition(topic, partition, 0) for topic, count in PARTITIONS.items() for partition in range(count)])
    while session.role != "rereader" or session.lasts(20):
        session.poll(consumer)


def consume(session):
    classic = {"session_timeout_ms": 10_000, "heartbeat_interval_ms": 2000, "max_poll_interval_ms": 60_000}
    consumer = session.member(**(classic if session.role == "classic" else {"group_protocol": "consumer"}))
    while session.lasts(25):
        if offsets := next_offsets(session.poll(consumer)):
            session.log("commit", offsets=offsets)
            try:
                results = consumer.commit(offsets=positions(offsets), asynchronous=False)
                session.log("committed", offsets={each.partition: each.offset for each in results if not each.error})
            except KafkaException as error:
                session.log("error", text=str(error))


def copy(session):
    producer = session.producer(transactional=True)
    consumer = session.member(group_protocol="consumer")
    while True:
        if not (messages := session.poll(consumer)):
            continue
        ending = {"transaction": session.new_id(), "offsets": next_offsets(messages)}
        producer.begin_transaction()
        for message in messages:
            session.send(producer, "copies", 0, transaction=ending["transaction"], source=[message.partition(), message.offset()])
        producer.send_offsets_to_transaction(positions(ending["offsets"]), consumer.consumer_group_metadata(), TIMEOUT)
        flush(producer, TIMEOUT)
        if not session.lasts(25):
            session.log("abort", **ending)
            return producer.abort_transaction(TIMEOUT)
        session.log("commit", **ending)
        producer.commit_transaction(TIMEOUT)
        session.log("committed", **ending)


def share(session):
    consumer = ShareConsumer(session.settings() | {"group.id": "share", "share.acknowledgement.mode": "explicit"})
    session.closing.callback(consumer.close)
    consumer.subscribe(["events"])
    while session.lasts(10):
        accepted = []
        for message in consumer.poll(0.5):
            if session.note(message, deliveries=message.delivery_count()):
                accepts = message.offset() % 10 > 0 or message.delivery_count() > 1
                consumer.acknowledge(message, AcknowledgeType.ACCEPT if accepts else AcknowledgeType.RELEASE)
                accepted += [message] if accepts else []
        for place, error in consumer.commit_sync(TIMEOUT).items():
            offsets = [message.offset() for message in accepted if message.partition() == place.partition]
            session.log("error", text=str(error)) if error else session.log("accepted", partition=place.partition, offsets=offsets)


ROLES = {"producer": produce, "quiet": produce_rarely, "transactor": transact, "classic": consume, "consumer": consume, "copier": copy,
         "share": share}


def run(role):
    for number in itertools.count(int(os.environ["FIRST_SESSION"])):
        session = Session(role, number)
        if role in ("producer", "quiet", "transactor") and phase == "finish":
            return session.log("stopped")
        session.log("open")
        try:
            with session.closing:
                try:
                    ROLES.get(role, read)(session)
                except (KafkaException, TimeoutError) as error:
                    session.log("error", text=str(error))
                session.log("close")
        except KafkaException as error:
            session.log("error", text=str(error))
        time.sleep(0.5)


def crash(failure):
    sys.excepthook(failure.exc_type, failure.exc_value, failure.exc_traceback)
    os._exit(1)


threading.excepthook = crash
for name in sys.argv[1:]:
    threading.Thread(target=run, args=[name], daemon=True).start()
for command in sys.stdin:
    phase = command.strip()
os._exit(0)
