"""kafka-go's own tests (../README.md). They dial fixed ports and expect one broker, so the runner gives this program a
network of its own, in which it starts that broker."""
import os
import pathlib
import re
import subprocess
import sys

import apache_kafka
from ecosystem_clusters import KEEPS_ACLS
from launch.servers import DevBroker

# The tests that fail, with their heading in docs/clients/differences.md.
DIFFERS = {
    "TestConn/test_delete_topics": "new topics",  # asking for the deleted topic creates it, in Kafka only after the response
    "TestConn/test_delete_topics_with_an_invalid_topic": "new topics",
    "TestConn/test_join_group_with_an_invalid_refreshTimeout": "groups",
}
LEFT_OUT = {
    "TestUnsupportedSASLMechanism": "needs a listener with logins",
    "TestWriter/writing_a_message_with_SASL_Plain_authentication": "needs a listener that takes PLAIN without TLS",
    "TestCommitLoopImmediateFlushOnGenerationEnd": "uses no broker, and races with its own mock",
    "TestReaderConsumerGroup/consumer_group_rebalance": "fails against Apache Kafka, too",
    "TestReaderReadCompactedMessage": "sets segment.bytes=200, which Kafka 4 refuses, too",
    **dict.fromkeys(["TestReaderConsumerGroup/verify_offset_committed", "TestReaderConsumerGroup/consumer_group_commits_on_close",
                     "TestReaderConsumerGroup/verify_offset_committed_when_using_interval_committer"],
                    "its helper getOffsets() calls a nil function before it connects"),
}


def broker():
    """With Kafka's default delay of a first rebalance, which the suite is written for."""
    if "WALRUSD" in os.environ:
        return DevBroker(os.getcwd(), os.environ["WALRUSD"], 9092, "--kafka-advertise", "localhost",
                         "--group-initial-rebalance-delay-ms", "3000")
    kafka = apache_kafka.ApacheKafka(os.getcwd(), pathlib.Path("../kafka-jars").resolve(), 9092)
    settings = kafka.settings.read_text().replace("advertised.listeners=CLIENTS://127.0.0.1", "advertised.listeners=CLIENTS://localhost")
    kafka.settings.write_text(settings + KEEPS_ACLS + "group.initial.rebalance.delay.ms=3000\n")
    return kafka


def main():
    assert not subprocess.check_output(["ip", "-o", "address"]), "this needs a network of its own"
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    program, log = pathlib.Path("bin/kafka-go.test").resolve(), pathlib.Path("kafka-go.log").resolve()
    folder = subprocess.check_output(["go", "list", "-f", "{{.Dir}}", "github.com/segmentio/kafka-go"], text=True).strip()
    tests = subprocess.check_output([program, "-test.list=^Test"], text=True).split()
    differs, wrong = DIFFERS if "WALRUSD" in os.environ else {}, 0
    flags = ["-test.v", "-test.timeout=3m", "-test.parallel=8", "-test.skip=" + "|".join(name + "$" for name in LEFT_OUT)]
    for name, reason in LEFT_OUT.items():
        print(f"left out {name}: {reason}", flush=True)
    with broker(), log.open("w") as output:
        for test in (name for name in tests if name not in LEFT_OUT):
            done = subprocess.run([program, *flags, f"-test.run=^{test}$"], cwd=folder, env={"KAFKA_VERSION": apache_kafka.VERSION},
                                  capture_output=True, text=True, errors="replace")
            print(done.stdout, done.stderr, file=output, flush=True)
            named = re.findall(r"--- FAIL: (\S+)", done.stdout) or [test] * (done.returncode != 0)
            failed = {name for name in named if not any(other.startswith(name + "/") for other in named)}
            expected = {name for name in differs if name.split("/")[0] == test}
            wrong += failed != expected
            if failed != expected:
                print(f"FAILED {test}: {sorted(failed)} failed, expected {sorted(expected)}", flush=True)
            elif failed:
                print(*(f"differs {name}: {differs[name]}" for name in sorted(failed)), sep="\n", flush=True)
            else:
                print("skipped" if f"--- SKIP: {test} " in done.stdout else "ok", test, flush=True)
    if wrong or not tests:
        sys.exit(f"what the tests have printed: {log}")


main()
