"""ClickHouse's Kafka engine, in chdb, with the tables of the manual (../README.md)."""
import json
import os
import pathlib
import re
import tempfile

from chdb.session import Session
from checks import ask_runner, eventually, same
from cluster import SERVER, create, read_to_end
from confluent_kafka import Consumer, TopicPartition

page = pathlib.Path(os.environ["DOCS"], "clients/other-programs.md").read_text().replace("walrus:9092", os.environ["BOOTSTRAP"])
create("clicks", 3)
with tempfile.TemporaryDirectory() as folder, Session(folder) as session:
    def write_and_await(first):
        session.query(f"INSERT INTO clicks_topic SELECT number, 'Müller' FROM numbers({first}, 10000)")
        eventually("rows", lambda: int(session.query("SELECT uniqExact(id) FROM clicks WHERE page = 'Müller'").bytes()), first + 10000)

    for statement in re.search(r"```sql(.*?);\s*```", page, re.DOTALL)[1].split(";"):
        session.query(statement)
    write_and_await(0)
    print("ok write and read", flush=True)
    ask_runner("kill-leader clicks")
    write_and_await(10000)
    written = read_to_end("clicks", 3)
    same("ids in the topic", {int(json.loads(each.value())["id"]) for each in written}, set(range(20000)))
    group, partitions = Consumer(SERVER | {"group.id": "clickhouse"}), [TopicPartition("clicks", index) for index in range(3)]
    eventually("committed", lambda: sum(max(each.offset, 0) for each in group.committed(partitions)), len(written))
    group.close()
    print("ok failover", flush=True)
