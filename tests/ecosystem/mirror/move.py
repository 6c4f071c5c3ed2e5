"""Follows docs/clients/mirror-maker.md: from $KAFKA to $BOOTSTRAP and back, with the files and commands of the page (../README.md)."""
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "tools"))
from kafka_tools import BOOTSTRAP as WALRUS, attempt, eventually, java, same, table, tool  # noqa: E402

KAFKA = os.environ["KAFKA"]
PAGE = pathlib.Path(os.environ["DOCS"], "clients/mirror-maker.md").read_text().replace("kafka1:9092", KAFKA).replace("walrus1:9092", WALRUS)
PATIENCE = 120
PARTITIONS = 3  # of orders
WEEK = "604800000"


def block(heading, language):
    section = PAGE.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    (text,) = re.findall(rf"```{language}\n(.*?)```", section, re.DOTALL)
    for servers in re.findall(r"bootstrap[.-]servers?[ =]+(\S+)", text):
        assert servers in (KAFKA, WALRUS), f"the page names {servers}, which this run has not started"
    return text


def commands(heading):
    return [line.strip() for line in block(heading, "sh").replace("\\\n", "").strip().splitlines()]


def follow(command):
    """Runs a line of the page; what it prints."""
    if not command.startswith("kafka-"):
        done = subprocess.run(["bash", "-c", command], capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{command}: {done.stdout[:1000]}{done.stderr}"
        return done.stdout
    command, _, file = command.partition(" > ")
    code, output, errors = attempt(command)
    assert code == 0, f"{command}: {output[:1000]}{errors[:1000]}"
    if file:
        pathlib.Path(file).write_text(output)
    return output


@contextlib.contextmanager
def mirror_maker(command):
    """In dedicated mode MirrorMaker listens on no port, unless dedicated.mode.enable.internal.rest is set."""
    script, settings = command.split()
    same(script, "connect-mirror-maker.sh")
    log = pathlib.Path(settings).with_suffix(".log").resolve()
    with log.open("w") as output:
        process = subprocess.Popen(java("org.apache.kafka.connect.mirror.MirrorMaker", settings, jars=HERE / "jars"),
                                   stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    try:
        yield
        # MirrorMaker sets or deletes every config that the source knows, and only warns if that is refused.
        same(re.findall(r"Could not (?:alter|create) .*\n.*", log.read_text()), [])
    except Exception:
        print(f"the log of MirrorMaker: {log}", flush=True)
        raise
    finally:
        process.terminate()
        process.wait(PATIENCE)


def write_orders(at, word):
    """With headers and a null value; the values as a consumer prints them."""
    values = [f"{word} {number}" for number in range(29)] + ["null"]
    tool("kafka-console-producer --topic orders --reader-property parse.key=true --reader-property parse.headers=true "
         "--reader-property null.marker=null", "".join(f"from:{word},n:{n}\tkey{n}\t{value}\n" for n, value in enumerate(values)), at)
    return sorted(values)


def billing_reads(at, values):
    """The group gets these records, and no others."""
    same(sorted(tool(f"kafka-console-consumer --topic orders --group billing --from-beginning --max-messages {len(values)} "
                     "--timeout-ms 30000", at=at).splitlines()), sorted(values))


def count(at, topic):
    def total(when):
        return sum(int(line.split(":")[2]) for line in tool(f"kafka-get-offsets --topic {topic} --time {when}", at=at).split())

    return total("latest") - total("earliest")


def retention(at, topic):
    return re.search(r"^\s+retention.ms=(\S+)", tool(f"kafka-configs --topic {topic} --describe --all", at=at), re.MULTILINE)[1]


def fill_kafka():
    """orders begins at offset 2, so offsets differ in the copy. payments has what needs a config: a large record, a late timestamp."""
    tool(f"kafka-topics --create --topic orders --partitions {PARTITIONS}", at=KAFKA)
    tool("kafka-topics --create --topic payments --config max.message.bytes=4194304 "
         "--config message.timestamp.after.max.ms=86400000", at=KAFKA)
    billing_reads(KAFKA, write_orders(KAFKA, "old"))
    partitions = ", ".join(f'{{"topic": "orders", "partition": {number}, "offset": 2}}' for number in range(PARTITIONS))
    pathlib.Path("trim.json").write_text(f'{{"version": 1, "partitions": [{partitions}]}}')
    tool("kafka-delete-records --offset-json-file trim.json", at=KAFKA)
    tool("kafka-console-producer --topic payments --command-property max.request.size=4194304", "x" * 1_500_000 + "\n", KAFKA)
    subprocess.run(java("org.apache.kafka.tools.VerifiableProducer", "--bootstrap-server", KAFKA, "--topic", "payments",
                        "--max-messages", 1, "--message-create-time", int(time.time() + 7200) * 1000),
                   stdin=subprocess.DEVNULL, capture_output=True, check=True)
    same(count(KAFKA, "payments"), 2)


def check_copy(source, target):
    for topic in ("orders", "payments"):
        records = count(source, topic)
        eventually(lambda: (topic, count(target, topic)), (topic, records), PATIENCE)
        for command in commands("Check the copy"):
            follow(command.replace("--topic orders", f"--topic {topic}"))
        shown = pathlib.Path("walrus.txt").read_text()
        same(len(re.findall(r"^CreateTime:\d+\tPartition:\d\t(from:\w+,n:\d+|NO_HEADERS)\t", shown, re.MULTILINE)), records)


def move(start, source, target, name):
    with mirror_maker(start):
        billing_reads(source, write_orders(source, "meanwhile"))
        check_copy(source, target)
        print(f"ok records {name}", flush=True)
        (describe,) = commands("Cut over")
        eventually(lambda: [row.get("LAG") for row in table(follow(describe.replace(WALRUS, target)))], ["0"] * PARTITIONS, PATIENCE)
    billing_reads(target, write_orders(target, "moved"))
    print(f"ok group {name}", flush=True)


def main():
    pathlib.Path("to-walrus.properties").write_text(block("Copy", "properties"))
    pathlib.Path("show.properties").write_text(block("Check the copy", "properties"))
    fill_kafka()
    (start,) = commands("Copy")
    move(start, KAFKA, WALRUS, "there")
    same(retention(WALRUS, "payments"), "-1" if "WALRUS_CLI" in os.environ else WEEK)
    *preparations, start = commands("The way back")
    for command in preparations:
        follow(command)
    move(start, WALRUS, KAFKA, "back")
    same((retention(KAFKA, "orders"), retention(KAFKA, "payments")), ("-1", WEEK))
    print("ok retention")


main()
