"""Makes the topic `compacted`, and prints the offsets that are left after cleaning. A record's value is its offset.

It has holes at its start, at the start, middle and end of batches in each codec, of whole batches, and at the end of what was cleaned.
"""
import time

from checks import CODECS, PATIENCE, eventually, same
from cluster import CLEAN_SOON, ON_WALRUS, SERVER, configure, create, read_to_end
from confluent_kafka import Producer

TOPIC = "compacted"
KEPT, REPLACED = "+", "-"
kept: list[int] = []
end = 0


def write(producer: Producer, batch: str, key: str = "") -> None:
    global end
    producer.list_topics(TOPIC)
    for record in batch:
        # librdkafka compresses a batch only if that makes it smaller.
        producer.produce(TOPIC, str(end), key=key or (str(end) if record == KEPT else "replaced"), headers={"filler": "x" * 200})
        kept.extend([end] if record == KEPT else [])
        end += 1
    same("records without an answer", producer.flush(PATIENCE), 0)


def wait_until_cleaned() -> None:
    eventually("offsets and values", lambda: [(each.offset(), int(each.value())) for each in read_to_end(TOPIC, level="read_uncommitted")],
               [(offset, offset) for offset in kept])


create(TOPIC, 1)
plain = Producer(SERVER)
write(plain, "--")
for codec in CODECS:
    write(Producer({**SERVER, "compression.type": codec}), "-+-+-")
write(plain, "--")
transactional = Producer({**SERVER, "transactional.id": TOPIC})
transactional.init_transactions(PATIENCE)
for records, finish in (("-+", transactional.commit_transaction), ("--", transactional.abort_transaction)):
    transactional.begin_transaction()
    write(transactional, records, key="replaced")
    finish(PATIENCE)
    end += 1  # the marker
configure(TOPIC, CLEAN_SOON)
if ON_WALRUS:
    wait_until_cleaned()
    configure(TOPIC, {"segment.ms": "86400000", "max.compaction.lag.ms": "86400000"})
else:
    time.sleep(2)  # Kafka rolls only when a record comes after segment.ms
write(plain, "+")
wait_until_cleaned()
print(*kept)
