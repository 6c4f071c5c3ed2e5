"""Record batches: made from a short description in a request, and read into one from an answer."""

import hashlib
import struct

from kafka.record.default_records import DefaultRecordBatch, DefaultRecordBatchBuilder
from kafka.record.util import calc_crc32c


def make_batch(told, base_ms, producer_id):
    """`told` has `times`, one for each record, in ms from base_ms; and perhaps size, keys, gzip, producer, epoch, sequence,
    transactional and flaw."""
    idempotent = "sequence" in told
    builder = DefaultRecordBatchBuilder(2, int(told.get("gzip", False)), told.get("transactional", False),
                                        told.get("producer", producer_id) if idempotent else -1,
                                        told.get("epoch", 0) if idempotent else -1, told.get("sequence", -1), 1 << 30)
    for offset, time in enumerate(told["times"]):
        builder.append(offset, base_ms + time, b"key" if told.get("keys", True) else None, b"v" * told.get("size", 60), [("h", b"1")])
    batch = bytearray(builder.build())
    flaw = told.get("flaw")
    if flaw == "checksum":
        batch[-1] ^= 1
    elif flaw == "base offset":
        struct.pack_into(">q", batch, 0, 5)
    elif flaw in ("count", "control"):
        struct.pack_into(*((">i", batch, 57, len(told["times"]) + 1) if flaw == "count" else (">h", batch, 21, 0x20)))
        struct.pack_into(">I", batch, 17, calc_crc32c(bytes(batch[21:])))
    return {"cut": bytes(batch[:-3]), "twice": bytes(batch) * 2, "empty": b""}.get(flaw, bytes(batch))


def hash_of(record):
    return hashlib.sha1(repr((record.key, record.value, record.headers)).encode()).hexdigest()[:8]


def read_marker(record):
    return dict(zip(("KeyVersion", "Commit", "ValueVersion", "CoordinatorEpoch"), struct.unpack(">hhhi", record.key + record.value)))


def read_batches(data):
    """Reads only the complete batches: Kafka may cut off the last one."""
    batches = []
    while len(data) >= 12 and (size := 12 + struct.unpack_from(">i", data, 8)[0]) <= len(data):
        batch = DefaultRecordBatch(data[:size])
        assert size > 10_000 or batch.validate_crc()
        batches.append({"BaseOffset": batch.base_offset, "LeaderEpoch": struct.unpack_from(">i", data, 12)[0],
                        "Attributes": batch.attributes, "MaxTimestamp": batch.max_timestamp,
                        "Content": [{"Offset": record.offset, "Timestamp": record.timestamp,
                                     **(read_marker(record) if batch.is_control_batch else {"Hash": hash_of(record)})}
                                    for record in batch]})
        if batch.is_transactional:
            batches[-1] |= zip(("ProducerId", "ProducerEpoch", "BaseSequence"), struct.unpack_from(">qhi", data, 43))
        data = data[size:]
    return batches
