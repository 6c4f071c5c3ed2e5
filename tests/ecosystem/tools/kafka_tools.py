"""Apache Kafka's command-line tools by the names of their scripts, and what else the programs that use them share."""
import functools
import json
import os
import pathlib
import shlex
import subprocess
import sys
import time
import traceback
from typing import NamedTuple

HERE = pathlib.Path(__file__).resolve().parent
BOOTSTRAP = os.environ["BOOTSTRAP"]
ON_WALRUS = "WALRUS_CLI" in os.environ

# The main classes, below org.apache.kafka.tools.
MAINS = {
    "kafka-acls": "AclCommand",
    "kafka-broker-api-versions": "BrokerApiVersionsCommand",
    "kafka-cluster": "ClusterTool",
    "kafka-configs": "ConfigCommand",
    "kafka-console-consumer": "consumer.ConsoleConsumer",
    "kafka-console-producer": "ConsoleProducer",
    "kafka-console-share-consumer": "consumer.ConsoleShareConsumer",
    "kafka-consumer-groups": "consumer.group.ConsumerGroupCommand",
    "kafka-delete-records": "DeleteRecordsCommand",
    "kafka-features": "FeatureCommand",
    "kafka-get-offsets": "GetOffsetShell",
    "kafka-groups": "GroupsCommand",
    "kafka-leader-election": "LeaderElectionCommand",
    "kafka-log-dirs": "LogDirsCommand",
    "kafka-metadata-quorum": "MetadataQuorumCommand",
    "kafka-reassign-partitions": "reassign.ReassignPartitionsCommand",
    "kafka-share-groups": "consumer.group.ShareGroupCommand",
    "kafka-topics": "TopicCommand",
    "kafka-transactions": "TransactionsCommand",
}


class Outcome(NamedTuple):
    code: int
    output: str
    errors: str


def java(*arguments, jars=HERE / "jars"):
    """The command for a JVM that starts quickly and logs its warnings to standard error."""
    return ["java", "-XX:TieredStopAtLevel=1", "-Xshare:auto", "-XX:+UseSerialGC", "-Xmx512m",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", f"{jars}/*", *map(str, arguments)]


@functools.cache
def jvm():
    """The JVM that runs the tools. It ends when this program does, which closes its input."""
    return subprocess.Popen(java(HERE / "RunTools.java"), stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8")


def attempt(command, text="", at=BOOTSTRAP):
    """Runs a command line with `text` as its input, against `at` unless it names its servers."""
    name, *arguments = shlex.split(command)
    if "--bootstrap-server" not in arguments:
        place = 1 if name == "kafka-cluster" else 0  # behind its subcommand
        arguments[place:place] = ["--bootstrap-server", at]
    call = {"main": f"org.apache.kafka.tools.{MAINS[name.removesuffix('.sh')]}", "arguments": arguments, "input": text}
    print(json.dumps(call), file=jvm().stdin, flush=True)
    answer = jvm().stdout.readline()
    if not answer:
        jvm.cache_clear()
        raise AssertionError(f"{command}: has ended the JVM")
    return Outcome(**json.loads(answer))


def tool(command, text="", at=BOOTSTRAP):
    """What a command prints. It must succeed; some tools exit with 0 after an error."""
    code, output, errors = attempt(command, text, at)
    assert code == 0 and not output.lstrip().startswith("Error") and "ERROR" not in errors, (
        f"{command}: exit code {code}\n{output[:1000]}{errors[:1000]}")
    return output


def table(output):
    """The rows of a table whose cells have no spaces, by the names of its columns."""
    lines = [line.split() for line in output.splitlines() if line.strip()]
    return [dict(zip(lines[0], line)) for line in lines[1:]]


def same(found, wanted):
    assert found == wanted, f"found {found!r}, wanted {wanted!r}"


def eventually(find, wanted, patience=30):
    """Waits for a change that other nodes learn of a little later."""
    deadline = time.monotonic() + patience
    while True:
        try:
            return same(find(), wanted)
        except AssertionError:
            if time.monotonic() > deadline:
                raise
        time.sleep(0.5)


def ask_runner(request):
    print(request, flush=True)
    assert sys.stdin.readline(), f"no answer to {request}"


def run_checks(*checks):
    """Goes on after a failure, and exits with 1 at the end."""
    failed = False
    for check in checks:
        try:
            check()
            print("ok", check.__name__, flush=True)
        except Exception as failure:
            line = traceback.extract_tb(failure.__traceback__)[1].lineno
            print(f"FAILED {check.__name__}, line {line}: {type(failure).__name__}: {str(failure).strip()}", flush=True)
            failed = True
    sys.exit(int(failed))
