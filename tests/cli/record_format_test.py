"""Records pass through walrus-cli unchanged (docs/reference/record-format.md). Kafka's protocol writes and judges them."""

import json
import os
import pty
import random
import signal
import struct
import subprocess
import time

from confluent_kafka import Producer
from kafka.partitioner.default import murmur2
from kafka.protocol.consumer import FetchRequest
from kafka.record.default_records import DefaultRecordBatchBuilder
from kafka.record.memory_records import MemoryRecords

from node_case import WALRUS_CLI, NodeCase
from nodes import until

NOW = int(time.time()) * 1000
NOT_YET = 3, 5, 6  # errors of a topic that is being created
AWKWARD = [None, b"", b"\0", b"\n", b"\r\n", b" ", b"null", b'"\\', b"\xef\xbb\xbfmark", b"\xff\xfe", b"\xed\xa0\x80", b"\xc0\x80",
           b"\xf4\x90\x80\x80", "é\u2028\U0001f9ad\ufffd".encode(), b'{"a":1.10}']


def record(value, key=None, headers=(), at=NOW):
    return key, value, list(headers), at


def random_records(seed, count):
    dice = random.Random(seed)

    def some_bytes():
        return dice.choice([dice.choice(AWKWARD), dice.randbytes(dice.randrange(40)), b"k%d" % dice.randrange(20)])
    return [record(some_bytes(), some_bytes(), [(dice.choice(["a", "a", "", "é", "x=y"]), some_bytes()) for _ in range(dice.randrange(4))],
                   dice.choice([0, 1, NOW - dice.randrange(10 ** 6)])) for _ in range(count)]


def java_partition(key, count):
    return (murmur2(key) & 0x7fffffff) % count


class RecordCase(NodeCase):
    def setUp(self):
        super().setUp()
        self.one = self.start()
        self.client = self.kafka(self.one)

    def create(self, partitions, *topics):
        for topic in topics:
            self.assertEqual(self.client.create(topic, partitions, configs=[("retention.ms", "-1")]), 0)

    def write(self, topic, records, partition=0):
        builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 1 << 30)
        for offset, (key, value, headers, at) in enumerate(records):
            builder.append(offset, at, key, value, headers)
        built = bytes(builder.build())
        answer = until(lambda: (answer := self.client.produce(topic, built, partition))[0] not in NOT_YET and answer, "a leader")
        self.assertEqual(answer[0], 0)

    def read(self, topic, partition=0):
        found = []
        while True:
            request = FetchRequest[4](-1, 0, 0, 1 << 24, 0, [(topic, [(partition, len(found), 1 << 24)])])
            answer = until(lambda: (part := self.client.call(request).responses[0].partitions[0]).error_code == 0 and part,
                           f"{topic} is read")
            if len(found) == answer.high_watermark:
                return found
            for batch in iter(MemoryRecords(answer.records).next_batch, None):
                found += [record(each.value, each.key, each.headers, each.timestamp) for each in batch]

    def read_all(self, topic, partitions):
        return [self.read(topic, partition) for partition in range(partitions)]

    def lines(self, *words):
        return self.cli(self.one, *words).split("\n")[:-1]

    def refusal(self, *words, stdin=""):
        done = self.try_cli(self.one, *words, stdin=stdin)
        self.assertNotEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stderr


class Copies(RecordCase):
    def test_every_reader_and_writer_keeps_every_byte(self):
        self.create(3, "from")
        written = [random_records(seed, 200) for seed in range(3)]
        for partition, records in enumerate(written):
            self.write("from", records, partition)
        self.write("from", large := [record(random.Random(3).randbytes(900_000))], 1)
        self.write("from", escaped := [record(b"\1" * 900_000)], 1)
        written[1] += large + escaped
        read = {"tail": self.cli(self.one, "tail", "from", "--from", "earliest", "--format", "json"),
                "group": self.cli(self.one, "consume", "from", "--group", "g", "--format", "json"),
                "shared": self.cli(self.one, "consume", "from", "--format", "json")}
        former = self.cli(self.one, "tail", "from", "--from", "earliest", "--json")
        self.one.process.send_signal(signal.SIGTERM)
        self.await_exit(self.one, 0)
        exported = subprocess.check_output([WALRUS_CLI, "export", self.folder, "--topic", "from"], text=True)
        read["export"] = exported.replace(',"offset":', ',"partition_count":3,"offset":')
        for reader, lines in read.items():
            self.assertTrue(sorted(lines.split("\n")) == sorted(read["tail"].split("\n")), reader)

        self.await_log(self.launch(self.one), "Kafka clients can connect")
        self.client = self.kafka(self.one)
        self.create(3, "produced", "imported", "former")
        self.cli(self.one, "produce", "produced", "--format", "json", stdin=read["tail"])
        self.cli(self.one, "import", "--topic", "imported", stdin=read["tail"])
        self.cli(self.one, "import", "--topic", "former", stdin=former)
        for topic in "produced", "imported", "former":
            self.assertTrue(self.read_all(topic, 3) == written, topic)

    def test_keys_go_where_kafkas_clients_put_them(self):
        self.create(1, "from")
        self.create(5, "wider", "kcat", "typed")
        self.write("from", written := random_records(4, 300))
        self.cli(self.one, "produce", "wider", "--format", "json",
                 stdin=self.cli(self.one, "tail", "from", "-n", "300", "--format", "json"))
        self.assertEqual(self.read_all("wider", 5),
                         [[each for each in written if (0 if each[0] is None else java_partition(each[0], 5)) == partition]
                          for partition in range(5)])
        text = "".join(f"key{number}\tvalue\t{number}\n" for number in range(50))
        subprocess.run(["kcat", "-b", f"127.0.0.1:{self.one.kafka_port}", "-P", "-t", "kcat", "-K", r"\t", "-X",
                        "partitioner=murmur2_random"],
                       input=text, text=True, check=True, timeout=60)
        self.cli(self.one, "produce", "typed", "--key-separator", r"\t", stdin=text)
        typed, control = ([[each[:3] for each in records] for records in self.read_all(topic, 5)] for topic in ("typed", "kcat"))
        self.assertEqual(typed, control)
        self.assertCountEqual(self.lines("tail", "typed", "--from", "earliest", "-K", r"\t"), text.splitlines())

    def test_the_older_json_flags(self):
        self.create(3, "from")
        self.create(6, "wider")
        self.create(2, "narrower")
        keys = [b"k%d" % number for number in range(30)]
        self.cli(self.one, "produce", "from", "-K", ":", stdin="".join(f"{key.decode()}:v\n" for key in keys))
        lines = self.cli(self.one, "tail", "from", "--from", "earliest", "--json")
        for topic, count, given in ("wider", 6, lines), ("narrower", 2, lines.replace('"partition_count":3,', "")):
            self.cli(self.one, "produce", topic, "--format", "json", stdin=given)
            self.assertEqual({each[0]: partition for partition in range(count) for each in self.read(topic, partition)},
                             {key: java_partition(key, count) for key in keys})
        warning, = json.loads(self.try_cli(self.one, "produce", "from", "--json", stdin=lines).stderr)["warnings"]
        self.assertEqual(json.loads(self.try_cli(self.one, "produce", "fresh", "--json", stdin="v\n").stderr)["records"], 1)
        self.assertIn("created the topic form,", self.try_cli(self.one, "produce", "form", stdin="v\n").stderr)
        self.assertNotIn("created", self.try_cli(self.one, "produce", "form", stdin="v\n").stderr)
        self.assertIn("--format json", warning)
        self.assertIn(warning, self.try_cli(self.one, "produce", "from", stdin=lines).stderr)
        self.assertEqual(self.try_cli(self.one, "produce", "from", "--format", "text", "-q", stdin=lines).stderr, "")
        for words, message in [(["produce", "t", "--json", "-q"], "--json excludes --quiet"),
                               (["tail", "t", "--json", "--format", "json"], "--format excludes --json"),
                               (["--bootstrap-server", "127.0.0.1:1", "status"], "--addr excludes --bootstrap-server"),
                               (["topic", "trim", "t", "1", "--before", "1"], "position excludes --before")]:
            self.assertIn(message, self.refusal(*words))
        self.assertNotIn(" --json", self.cli(self.one, "produce", "--help"))

    def test_import_makes_all_partitions_and_warns_of_another_number(self):
        line = '{"topic":"new","partition":1,"partition_count":4,"key":"k","value":"v"}\n'
        self.cli(self.one, "import", stdin=line)
        self.assertEqual([len(records) for records in self.read_all("new", 4)], [0, 1, 0, 0])
        self.create(6, "wider")
        self.assertIn("produce --format json", self.try_cli(self.one, "import", "--topic", "wider", stdin=line).stderr)
        self.assertEqual(len(self.read("wider", 1)), 1)

    def test_golden_lines(self):
        self.create(2, "t", "copy")
        written = [record(b"tea", at=5), record(None, b"k", at=6), record(b"", b"", [("a", b"1"), ("a", None), ("b", b"\xff")], 7),
                   record(b"\0\xff", b"\x80", [("a", b"1")], 8), record("é\n".encode(), at=-1)]
        self.write("t", written[:4], 1)
        self.write("t", written[4:], 1)
        place = '{"topic":"t","partition":1,"partition_count":2,'
        golden = [place + '"offset":0,"timestamp_ms":5,"value":"tea"}',
                  place + '"offset":1,"timestamp_ms":6,"key":"k","value":null}',
                  place + '"offset":2,"timestamp_ms":7,"key":"","headers":[{"name":"a","value":"1"},{"name":"a","value":null},'
                          '{"name":"b","value_base64":"/w=="}],"value":""}',
                  place + '"offset":3,"timestamp_ms":8,"key_base64":"gA==","headers":[{"name":"a","value":"1"}],"value_base64":"AP8="}',
                  place + '"offset":4,"timestamp_ms":-1,"value":"é\\n"}']
        self.assertEqual(self.lines("tail", "t", "--format", "json"), golden)
        self.assertEqual(self.lines("tail", "t", "-p", "1", "--format", "json"), golden)
        self.assertEqual(self.lines("tail", "t", "-p", "0", "--format", "json"), [])
        self.assertEqual(self.lines("tail", "t", "--json")[3],
                         '{"offset":3,"timestamp_ms":8,"partition":1,"partition_count":2,"key_base64":"gA==","headers":{"a":"1"},'
                         '"value_base64":"AP8="}')
        self.cli(self.one, "produce", "copy", "--format", "json", stdin="\ufeff" + "\r\n\r\n".join(golden))
        self.assertEqual(self.read_all("copy", 2), [[], written])

    def test_lines_by_hand(self):
        self.create(2, "t")
        self.cli(self.one, "produce", "t", "--format", "json", "-H", "by=me=too", "--new-times",
                 stdin='{"partition":1,"timestamp_ms":5,"headers":{"a":"1","b":null},"value":"v"}')
        (key, value, headers, at), = self.read("t", 1)
        self.assertEqual((key, value, headers, at >= NOW), (None, b"v", [("a", b"1"), ("b", None), ("by", b"me=too")], True))
        for line, cause in [('{"vlaue":"v"}', "neither value"), ('{"kye":"k","value":"v"}', "'kye' is none of"),
                            ('{"value":{"a":1}}', "put JSON into a string"), ('{"value_base64":"!"}', "not base64"),
                            ('{"value":"v","partition":2}', "no partition 2"), ("tea", "not valid JSON"),
                            ('{"value":"v","headers":{"a":"1","a":"2"}}', "need a list")]:
            self.assertRegex(self.refusal("produce", "t", "--format", "json", stdin="\n" + line), f"line 2: .*{cause}")
        self.assertEqual([len(records) for records in self.read_all("t", 2)], [0, 1])
        self.assertIn("without a key: 1", self.try_cli(self.one, "produce", "t", "-K", ":", stdin="k:v\nv\n").stderr)


class Surprises(RecordCase):
    def test_produce_warns_once_of_what_compaction_will_keep(self):
        self.assertEqual(self.client.create("stock", configs=[("cleanup.policy", "compact")]), 0)
        for flags, lines, warning in [([], "v\nw\n", "line 1 is stored without a key in a compacted topic"),
                                      (["-K", ":", "-Z"], "k:1\nk:\r\nl:\r\n", r"line 2 ends with \r"), (["-K", ":", "-Z"], "k:\n", "")]:
            done = self.try_cli(self.one, "produce", "stock", "-q", *flags, stdin=lines)
            self.assertEqual((done.returncode, len(done.stderr.splitlines())), (0, 1 if warning else 0), done.stderr)
            self.assertIn(warning, done.stderr)
        self.assertEqual([each[1] for each in self.read("stock")], [b"v", b"w", b"1", b"\r", b"\r", None])

    def test_readers_name_the_transaction_that_holds_records_back(self):
        self.create(2, "t")
        self.write("t", [record(b"before")], 1)
        producer = Producer({"bootstrap.servers": f"127.0.0.1:{self.one.kafka_port}", "transactional.id": "billing", "log_level": 0})
        producer.list_topics("t", 60)
        producer.init_transactions(60)
        producer.begin_transaction()
        producer.produce("t", b"open", partition=1)
        self.assertEqual(producer.flush(60), 0)
        for words in ["tail"], ["tail", "-p", "1"], ["consume"], ["consume", "--group", "g"]:
            done = self.try_cli(self.one, *words, "t")
            self.assertEqual((done.returncode, done.stdout), (0, "before\n"))
            self.assertIn("partition 1 from offset 1 on are held back by the open transaction of billing", done.stderr)
        self.assertEqual(self.try_cli(self.one, "tail", "t", "-p", "0").stderr, "")
        self.assertEqual(json.loads(self.try_cli(self.one, "consume", "t", "--json").stderr)["records"], 0)
        producer.commit_transaction(60)
        until(lambda: self.lines("tail", "t") == ["before", "open"], "the transaction is committed")
        self.assertEqual(self.try_cli(self.one, "tail", "t").stderr, "")

    def test_records_cannot_control_a_terminal(self):
        self.create(1, "t")
        text = "\x1b[2J\x9b\x7f\té\U0001f9ad"
        self.write("t", [record(value := text.encode(), b"\r\xff\xc3")])
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)

        def shown(*words):
            subprocess.run([*command, *words], stdout=theirs, check=True, timeout=60, env={"HOME": self.folder})
            line = b""
            while not line.endswith(b"\r\n"):
                line += os.read(ours, 4096)
            return line[:-2].decode()
        command = [WALRUS_CLI, "--addr", f"127.0.0.1:{self.one.port}"]
        for words in ["tail"], ["consume", "-q"], ["consume", "-q", "--group", "g"]:
            self.assertEqual(shown(*words, "t", "-K", ":"), r"\x0d\xff\xc3:\x1b[2J\xc2\x9b\x7f" + "\té\U0001f9ad")
        self.assertRegex(shown("tail", "t", "--contains", "é"), r"^partition 0, offset 0, \d{4}-\S+, key \\x0d\\xff\\xc3: \\x1b\[2J")
        line = shown("tail", "t", "--format", "json")
        self.assertNotRegex(line, "[\0-\x1f\x7f-\x9f]")
        self.assertEqual(json.loads(line)["value"], text)
        self.assertEqual(subprocess.check_output([*command, "tail", "t"], env={"HOME": self.folder}), value + b"\n")
        self.write("t", [record(("x" + "é" * 3000).encode(), b"big")])
        self.assertRegex(shown("tail", "t", "-k", "big"), r"key big: xé{999}\.\.\. \(cut short: .* 6,001 bytes\)$")
        subprocess.run([*command, "tail", "t", "-k", "none"], stderr=theirs, check=True, timeout=60, env={"HOME": self.folder})
        self.assertIn(b"no record matches", os.read(ours, 4096))


class Searches(RecordCase):
    def test_by_key_header_text_and_time(self):
        self.create(2, "t")
        for partition in 0, 1:
            self.write("t", [record(b"v%d.%d" % (partition, number), b"k%d" % number, [("n", b"x"), ("n", b"%d" % number)] * (number % 2),
                                    NOW - 3000_000 + number * 1000) for number in range(2500)], partition)

        def at(number):
            return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(NOW // 1000 - 3000 + number))
        for flags, wanted in [(["--key", "k7"], [7]), (["--key", ""], []), (["--key", "k2400"], [2400]), (["--header", "n=11"], [11]),
                              (["-H", "n=x", "-H", "n=13"], [13]), (["--header", "n", "--until", "4"], [1, 3]),
                              (["--contains", ".249", "--from", "2498"], [2498, 2499]),
                              (["--from", at(1200), "--until", at(1202)], [1200, 1201]),
                              (["--until", at(-5)], []), (["--from", "2499", "--until", at(2900)], [2499]),
                              (["--from", at(9), "--until", at(5)], []), (["--until", "100", "--last", "2"], [98, 99]),
                              (["--header", "n", "--last", "3"], [2495, 2497, 2499]), (["-k", "k7", "-n", "2"], [7]),
                              (["--contains", ".7", "-n", "2"], [798, 799]), (["-k", "none", "-n", "2"], []),
                              (["-H", "n", "--until", "1500", "-n", "2"], [1497, 1499]), (["-H", "n", "-n", "0"], []),
                              (["--contains", ".7", "--from", "797", "-n", "2"], [798, 799]),
                              (["--contains", ".7", "--from", "799", "-n", "2"], [799])]:
            self.assertCountEqual(self.lines("tail", "t", *flags), [f"v{partition}.{number}" for partition in (0, 1) for number in wanted],
                                  flags)
        self.assertEqual(self.lines("tail", "t", "-p", "1", "--contains", ".24", "--max", "2"), ["v1.24", "v1.240"])
        self.assertEqual(self.lines("tail", "t", "-p", "0", "--key", "k0"), ["v0.0"])
        for command in ["tail"], ["consume"], ["consume", "--group", "g"], ["redrive"]:
            self.assertIn("t has the partitions 0 to 1", self.refusal(*command, "t", "-p", "2"))
        self.assertIn("are for --format text", self.refusal("tail", "t", "--format", "JSON", "-K", ":"))
        self.cli(self.one, "produce", "t", "--key", "[a,b]", "--header", "[h]=[1,2]", stdin="-x\n")
        self.assertEqual(self.lines("tail", "t", "--key", "[a,b]", "--header", "[h]=[1,2]", "--contains=-x", "-K", "[]"), ["[a,b][]-x"])
        names = ['"Müller"', r'"M\u00fcller"', r'"M\u00FCller"']
        self.cli(self.one, "produce", "t", "-p", "0", stdin="\n".join([*names, '"Muller"']))
        self.assertEqual(self.lines("tail", "t", "--contains", "Müller"), names)
        self.assertIn("v1.2499", self.lines("tail", "t", "--from", at(2499)[11:19]))
        self.assertEqual(self.lines("tail", "t", "-p", "1", "--from", at(2499)[11:], "--contains", "v1."), ["v1.2499"])
        self.assertIn("-90m for that long ago", self.refusal("tail", "t", "--from", "90m"))
        self.assertRegex(self.refusal("tail", "t", "--from", str(NOW)), rf"partition 0 ends at 250\d; for a time, write --from @{NOW}")


class DeadLetters(RecordCase):
    def redrive(self, *flags):
        return {each["topic"]: each["records"] for each in json.loads(self.cli(self.one, "redrive", "dead", "--json", *flags))["topics"]}

    def test_they_go_back_once_with_their_own_headers(self):
        self.create(3, "orders", "mail", "other")
        self.create(2, "dead")
        own = [("a", None), ("a", b"\xff")]
        self.write("dead", [record(b"\0\xff", b"k", own + [("__dlq.errors.topic", b"orders"), ("__dlq.errors.partition", b"2")]),
                            record(None, b"c", [("__connect.errors.topic", b"orders"), ("__connect.errors.partition", b"0")] + own)])
        self.write("dead",
                   [record(b"s", None, [("kafka_dlt-original-topic", b"mail"), ("kafka_dlt-original-partition", struct.pack(">i", 1))])], 1)
        self.assertEqual(self.redrive("--dry-run"), {"mail": 1, "orders": 2})
        self.assertEqual(self.read_all("orders", 3), [[], [], []])
        self.assertEqual(self.redrive("-p", "0"), {"orders": 2})
        self.assertEqual(self.redrive(), {"mail": 1})
        self.assertEqual(self.cli(self.one, "redrive", "dead"), "there is no record to send back\n")
        self.assertEqual([[each[:3] for each in records] for records in self.read_all("orders", 3)],
                         [[(b"c", None, own)], [], [(b"k", b"\0\xff", own)]])
        self.assertEqual([each[:3] for each in self.read("mail", 1)], [(None, b"s", [])])
        self.assertEqual(self.redrive("--key", "k", "--to", "other"), {"other": 1})
        self.assertEqual(self.read("other", java_partition(b"k", 3))[0][1], b"\0\xff")

        self.write("dead", [record(b"first", None, [("__dlq.errors.topic", b"mail")]), record(b"from nowhere")])
        advice = "(?s)origin: 1, the first at offset 3 of partition 0.*--fallback-to TOPIC, or --skip-without-origin"
        self.assertRegex(self.refusal("redrive", "dead"), advice)
        tried = self.try_cli(self.one, "redrive", "dead", "--dry-run")
        self.assertEqual((tried.returncode, tried.stdout), (2, "records to send to mail: 1\n"))
        self.assertRegex(tried.stderr, advice)
        self.assertIn("itself", self.refusal("redrive", "dead", "--fallback-to", "dead"))
        self.assertIn("nosuch", self.refusal("redrive", "dead", "--to", "nosuch"))
        self.assertIn("itself", self.refusal("redrive", "dead", "-p", "0", "--to", "dead"))
        self.assertEqual(self.read("mail"), [])
        self.assertIn("not found", self.refusal("redrive", "missing"))
        self.assertEqual(self.redrive("--fallback-to", "other"), {"mail": 1, "other": 1})
        self.assertEqual((self.read("mail")[0][1], self.read("other")[-1][1]), (b"first", b"from nowhere"))

        self.write("dead", [record(b"left"), record(b"second", None, [("__dlq.errors.topic", b"mail")])], 1)
        skipped = self.try_cli(self.one, "redrive", "dead", "--skip-without-origin")
        self.assertEqual((skipped.returncode, skipped.stdout), (0, "records sent to mail: 1\n"))
        self.assertIn("offset 1 of partition 1", skipped.stderr)
        self.assertEqual(self.redrive(), {})
        self.assertIn("--offsets", self.try_cli(self.one, "redrive", "dead", "--fallback-to", "other").stderr)
        self.write("dead", [record(b"l1"), record(b"l2"), record(b"sent", None, [("__dlq.errors.topic", b"mail")]), record(b"l3")], 1)
        self.write("dead", [record(b"l0")])
        command = self.try_cli(self.one, "redrive", "dead", "--skip-without-origin").stderr.split("later: walrus-cli ")[1]
        self.assertEqual(command, "redrive dead --offsets 0:4,1:3-4,1:6 --fallback-to TOPIC\n")
        self.create(1, "later")
        self.assertEqual(self.lines(*command.replace("TOPIC", "later").split()), ["records sent to later: 4"])
        self.assertEqual([each[1] for each in self.read("later")], [b"l0", b"l1", b"l2", b"l3"])
        tried = self.try_cli(self.one, "redrive", "dead", "--offsets", "1:6-8,1:5-6", "--to", "later", "--dry-run")
        self.assertEqual(tried.stdout, "records to send to later: 2\n")
        self.assertIn("have no record: 2", tried.stderr)
        for offsets, message in ("3", "as in 0:3"), ("0:2-1", "as in 0:3"), ("0:1,", "as in 0:3"), ("2:0", "names partition 2"):
            self.assertIn(message, self.refusal("redrive", "dead", "--offsets", offsets))

        orphan = record(b"orphan", None, [("__dlq.errors.topic", b"gone")])
        for choice, sent in (["--fallback-to", "other"], {"mail": 1, "other": 1}), (["--skip-without-origin"], {"mail": 1}):
            self.write("dead", [orphan, record(b"third", None, [("__dlq.errors.topic", b"mail")])])
            self.assertIn("no other existing topic", self.refusal("redrive", "dead"))
            self.assertEqual(self.redrive(*choice), sent)
