#!/usr/bin/env python3
"""Runs the programs of tests/ecosystem against a cluster on this machine; called by `./dev ecosystem`.

A client whose tools or packages are missing is skipped, and the run says so at its end.
"""
import argparse
import contextlib
import functools
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import threading
from dataclasses import dataclass

import apache_kafka
from apache_kafka import LOGGER, NO_LOGGER
from ecosystem_clusters import Cluster, KafkaNode, Settings, WalrusCluster, running
from launch.servers import Trouble

ROOT = pathlib.Path(__file__).resolve().parents[2]
SOURCES = ROOT / "tests" / "ecosystem"
CHECKS = ["codecs", "time", "group", "admin", "transactions", "compacted", "outage"]
PIP = "venv/bin/pip install --quiet -r requirements.txt"  # for libraries that conflict with those of pyproject.toml
APICURIO = "io.apicurio:apicurio-registry-app:3.3.3:tar.gz:all"
OLD_JAVA = {"java-0.11": "0.11.0.3", "java-1.0": "1.0.2", "java-1.1": "1.1.1", "java-2.0": "2.0.1", "java-2.1": "2.1.1"}
KEYCLOAK = "org.keycloak:keycloak-quarkus-dist:26.7.3:zip"


@dataclass(frozen=True)
class Language:
    """How the programs in a folder get their packages and are built, in a copy of it."""

    tools: tuple[str, ...]
    jars: tuple[str, ...] = ()
    fetch: tuple[str, ...] = ()
    build: str = "true"
    folder: str = ""  # below tests/ecosystem, if it has another name
    uses: tuple[str, ...] = ()  # other folders, which lie beside it
    checkout: str = ""  # the variable that names a source tree, which the user provides


LANGUAGES = {
    "java": Language(("java", "javac", "mvn"),
                     jars=(f"org.apache.kafka:kafka-clients:{apache_kafka.VERSION}", *NO_LOGGER)),
    "java-3": Language(("java", "javac", "mvn"), folder="java",
                       jars=("org.apache.kafka:kafka-clients:3.9.1", *NO_LOGGER)),
    **{name: Language(("java", "javac", "mvn"), folder="old-java",
                      jars=(f"org.apache.kafka:kafka-clients:{version}", *NO_LOGGER))
       for name, version in OLD_JAVA.items()},
    "ansible": Language((), fetch=("python3 -m venv venv", PIP), checkout="ANSIBLE_KAFKA_ADMIN"),
    # The latest Flink for which there is a Kafka connector.
    "flink": Language(("java", "javac", "mvn"), build="javac -proc:none -cp jars/* CopyOnce.java",
                      jars=("org.apache.flink:flink-clients:2.3.0", "org.apache.flink:flink-connector-base:2.3.0",
                            "org.apache.flink:flink-connector-kafka:5.1.0-2.3", *LOGGER)),
    "streams-eos": Language(("java", "javac", "mvn"), folder="streams", build="javac -cp jars/* CountOnce.java",
                            jars=(f"org.apache.kafka:kafka-streams:{apache_kafka.VERSION}", *LOGGER)),
    "streams": Language(("java", "javac", "mvn"),
                        jars=(f"org.apache.kafka:kafka-streams:{apache_kafka.VERSION}", *NO_LOGGER)),
    "connect": Language(("java", "javac", "mvn"),
                        jars=(f"org.apache.kafka:connect-runtime:{apache_kafka.VERSION}",
                              f"org.apache.kafka:connect-file:{apache_kafka.VERSION}", *NO_LOGGER)),
    "tools": Language(("java", "javac", "mvn"),
                      jars=(f"org.apache.kafka:kafka-tools:{apache_kafka.VERSION}", *apache_kafka.LIBRARIES)),
    "mirror": Language(("java", "mvn"), uses=("tools",), jars=tuple(apache_kafka.MIRROR_MAKER)),
    "from-kafka": Language(("java", "javac", "mvn"), folder="mirror", uses=("tools", "streams-eos"),
                           build="javac -cp ../streams-eos/jars/* -d . ../streams-eos/CountOnce.java"),
    "kafka-2.8": Language(("java", "mvn"), folder="mirror",
                          jars=("org.apache.kafka:kafka_2.13:2.8.2", *LOGGER)),
    "kafka-3.9": Language(("java", "mvn"), folder="mirror",
                          jars=("org.apache.kafka:kafka_2.13:3.9.1", *LOGGER)),
    "go": Language(("go",), fetch=("go mod tidy",), build="go build -o bin/ ./..."),
    "sarama-1.45": Language(("go",), folder="go", fetch=("go mod edit -require github.com/IBM/sarama@v1.45.2", "go mod tidy"),
                            build="go build -o bin/ ./sarama"),
    "franz-go-suite": Language(("go",), folder="go", fetch=("go mod tidy",),
                               build="go test -c -vet=off -o bin/kgo.test github.com/twmb/franz-go/pkg/kgo"),
    "node": Language(("node", "npm"), fetch=("npm install --no-audit --no-fund --ignore-scripts",)),
    "oauth": Language(("node", "npm", "chromedriver", "jq"), uses=("tools", "go"), build="go build -C ../go -o bin/ ./oauth",
                      fetch=("npm install --no-audit --no-fund --ignore-scripts",)),
    "keycloak": Language(("java", "mvn"), folder="oauth",
                         fetch=(f"mvn -q -B dependency:unpack -Dartifact={KEYCLOAK} -DoutputDirectory=server",)),
    "kafka-go-suite": Language(("go", "unshare", "ip"), folder="go", fetch=("go mod tidy",),
                               build="go test -c -vet=off -o bin/kafka-go.test github.com/segmentio/kafka-go"),
    "python": Language(()),
    "changelogs": Language(("python3.14",), fetch=("python3.14 -m venv venv", PIP)),
    "clickhouse": Language((), fetch=("python3 -m pip show --quiet chdb",)),
    "registry": Language(("java", "mvn"), fetch=(f"mvn -q -B dependency:unpack -Dartifact={APICURIO} -DoutputDirectory=apicurio",)),
    "rust": Language(("cargo", "cc", "make"), fetch=("cargo fetch",), build="cargo build"),
    "librdkafka": Language(("cargo", "cc", "c++", "make", "javac"), uses=("tools",), fetch=("cargo fetch",), build="python3 build.py"),
}


@dataclass(frozen=True)
class Client:
    language: str
    command: str  # in the folder of the language
    variants: tuple[str, ...] = ("",)  # it runs once for each, as $VARIANT
    beside_kafka: bool = False  # with one more node of Apache Kafka, at $KAFKA
    library: bool = False  # it has the CHECKS
    settings: Settings = Settings()  # of its cluster
    patience: int = 600  # seconds for all checks of one variant


CLIENTS = {
    "java": Client("java", "java -cp jars/* Checks.java", library=True),
    "java-3": Client("java-3", "java -cp jars/* Checks.java", library=True),
    **{name: Client(name, "java -cp jars/* OldClient.java") for name in OLD_JAVA},
    "admin-ui": Client("java", "java -cp jars/* AdminUi.java"),
    "ansible": Client("ansible", "venv/bin/python manage.py"),
    "streams": Client("streams", "java -cp jars/* WordCount.java"),
    "connect": Client("connect", "java -cp jars/* CopyFile.java"),
    "franz-go": Client("go", "bin/franz", library=True),
    "sarama": Client("go", "bin/sarama", library=True),
    "sarama-1.45": Client("sarama-1.45", "bin/sarama", variants=("2.4.0", "2.8.0", "3.6.0"), library=True),
    "kafka-go": Client("go", "bin/segmentio", library=True),
    "kafkajs": Client("node", "node checks.js", library=True),
    "confluent-kafka": Client("python", "python3 confluent.py", library=True),
    "aiokafka": Client("python", "python3 aio.py", library=True),
    "rdkafka": Client("rust", "target/debug/checks", library=True),
    "verifiable": Client("tools", "python3 verifiable.py", variants=("classic", "consumer")),
    "java-848": Client("java", "java -cp jars/* NewGroups.java"),
    "java-share": Client("java", "java -cp jars/* ShareWorkers.java"),
    "confluent-kafka-848": Client("python", "python3 new_groups.py"),
    "confluent-kafka-slow": Client("python", "python3 slow_responses.py"),
    "confluent-kafka-coordinator": Client("python", "python3 lost_coordinator.py"),
    "franz-go-pattern": Client("go", "bin/pattern"),
    "sarama-replicas": Client("go", "bin/replicas"),
    "share-groups": Client("tools", "python3 share_groups.py"),
    "copier": Client("tools", "python3 -m exactly_once"),
    "streams-eos": Client("streams-eos", "python3 -m exactly_once"),
    "flink": Client("flink", "python3 -m exactly_once"),
    **{name: Client("changelogs", "venv/bin/python restore.py") for name in ("quix", "faust")},
    "quotas": Client("tools", "python3 quotas.py"),
    "compaction-tester": Client("tools", "python3 -m compaction_tester"),
    "franz-go-kills": Client("franz-go-suite", "python3 franz_suite.py"),
    "franz-go-suite": Client("franz-go-suite", "python3 franz_suite.py"),
    "kafka-go-suite": Client("kafka-go-suite", "unshare --net --map-root-user python3 kafka_go_suite.py", patience=1800),
    "apicurio": Client("registry", "python3 apicurio.py"),
    "clickhouse": Client("clickhouse", "python3 engine.py"),
    "librdkafka-suite": Client("librdkafka", "python3 suite.py", variants=("classic", "consumer", "share"),
                               settings=Settings(partitions=4, racks=True), patience=3600),
    "librdkafka-noautocreate": Client("librdkafka", "python3 suite.py", variants=("classic", "consumer"),
                                      settings=Settings(partitions=4, creates_topics=False)),
    "tools": Client("tools", "python3 commands.py"),
    "from-kafka": Client("from-kafka", "python3 from_kafka.py", patience=1800),
    "from-kafka-2.8": Client("kafka-2.8", "python3 from_old_kafka.py"),
    "from-kafka-3.9": Client("kafka-3.9", "python3 from_old_kafka.py"),
    "oauth": Client("oauth", "python3 -B run.py", variants=("provider", "kafka")),
    "keycloak": Client("keycloak", "python3 -B run.py", variants=("keycloak",), patience=900),
    "mirror-maker": Client("mirror", "python3 move.py", beside_kafka=True),
}

# The clients whose programs can log in.
WITH_LOGIN = ("java", "java-3", "kafkajs", "confluent-kafka", "aiokafka")


@functools.cache
def prepare(name: str, directory: pathlib.Path) -> pathlib.Path:
    """The folder with the programs of a language and their packages. Trouble names what is missing."""
    language = LANGUAGES[name]
    for tool in language.tools:
        if shutil.which(tool) is None:
            raise Trouble(f"`{tool}` is not installed")
    if language.checkout and not os.path.isabs(os.environ.get(language.checkout, "")):
        raise Trouble(f"${language.checkout} is not the absolute path of a checkout (tests/ecosystem/README.md)")
    for other in language.uses:
        prepare(other, directory)
    folder = directory / name
    shutil.copytree(SOURCES / (language.folder or name), folder, dirs_exist_ok=True)
    if language.jars:
        apache_kafka.fetch_jars(folder / "jars", list(language.jars))
    for command in language.fetch:
        done = subprocess.run(command.split(), cwd=folder, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise Trouble(f"`{command}` failed: {(done.stderr or done.stdout).strip()[-1500:]}")
    return folder


def serve(line: str, cluster: Cluster) -> str | None:
    """Does what a line of a program asks for, and gives the answer; None for all other lines."""
    match line.split():
        case ["kill-leader", topic]:
            cluster.kill_leader(topic)
            return "killed"
        case ["kill-node", node]:
            cluster.kill_node(int(node))
            return "killed"
        case ["heal"]:
            cluster.heal()
            return "healed"
    return None


def run_program(label: str, command: list[str], folder: pathlib.Path, environment: dict[str, str], cluster: Cluster,
                patience: int) -> bool:
    # In a process group of its own, which is ended with it: it may have started others.
    with subprocess.Popen(command, cwd=folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment,
                          process_group=0) as program:
        assert program.stdout is not None  # a pipe

        def end() -> None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(program.pid, signal.SIGKILL)

        late = threading.Timer(patience, end)
        late.start()
        try:
            for line in program.stdout:
                print(f"{label}: {line}", end="", flush=True)
                if answer := serve(line, cluster):
                    with contextlib.suppress(BrokenPipeError):  # the program has failed and says why
                        print(answer, file=program.stdin, flush=True)
            return program.wait() == 0
        finally:
            late.cancel()
            end()


def environment_for(cluster: Cluster, bootstrap: str) -> dict[str, str]:
    # Settings of the user's own cluster must not reach the programs.
    inherited = {key: value for key, value in os.environ.items() if not key.startswith(("WALRUS", "KGO_"))}
    modules = f"{SOURCES / 'python'}:{ROOT / 'tools/dev'}"
    return inherited | cluster.environment() | {"BOOTSTRAP": bootstrap, "DOCS": str(ROOT / "docs"), "PYTHONPATH": modules}


def make_compacted(cluster: Cluster, bootstrap: str, directory: pathlib.Path) -> str:
    """The offsets that are left in the topic `compacted`, which a library reads."""
    done = subprocess.run(["python3", "make_compacted.py"], cwd=prepare("python", directory), env=environment_for(cluster, bootstrap),
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Trouble(f"no compacted topic: {done.stderr.strip()[-1500:]}")
    return done.stdout.strip()


def run(name: str, variant: str, cluster: Cluster, bootstrap: str, chosen: argparse.Namespace) -> bool:
    """Whether all checks of this variant of a client have passed."""
    client = CLIENTS[name]
    folder = prepare(client.language, chosen.directory)
    if subprocess.run(LANGUAGES[client.language].build.split(), cwd=folder, check=False).returncode != 0:
        return False
    environment = environment_for(cluster, bootstrap) | {"CLIENT": name}
    if client.library and "compacted" in (chosen.check or CHECKS):
        environment["COMPACTED"] = make_compacted(cluster, bootstrap, chosen.directory)
    passed = True
    with contextlib.ExitStack() as others:
        if client.beside_kafka:
            environment["KAFKA"] = others.enter_context(running(KafkaNode(chosen.directory), keep=lambda: not passed))
        passed = run_program(f"{name} {variant}".strip(), [*client.command.split(), *(chosen.check or [])], folder,
                             environment | {"VARIANT": variant}, cluster, client.patience)
        cluster.heal()
    return passed


def run_on_new_cluster(name: str, variant: str, chosen: argparse.Namespace) -> bool:
    """As run(). Most clients kill nodes, and a cluster would distrust those for minutes if it had to serve the next client, too."""
    settings = CLIENTS[name].settings
    cluster: Cluster = (KafkaNode(chosen.directory, settings) if chosen.against == "kafka" else
                        WalrusCluster(chosen.directory, chosen.walrusd, chosen.login, chosen.segment_entries, settings))
    passed = False
    with running(cluster, keep=lambda: not passed) as bootstrap:
        passed = run(name, variant, cluster, bootstrap, chosen)
    return passed


def run_all(names: list[str], chosen: argparse.Namespace) -> int:
    results: dict[str, str] = {}
    for name in names:
        try:
            prepare(CLIENTS[name].language, chosen.directory)
        except Trouble as trouble:
            print(f"{name}: SKIPPED, {trouble}", flush=True)
            results[name] = "skipped"
    ready = {name: variants for name in names if name not in results
             and (variants := [each for each in CLIENTS[name].variants if each in (chosen.variant or [each])])}
    for name, variants in ready.items():
        outcomes = [run_on_new_cluster(name, variant, chosen) for variant in variants]
        results[name] = "passed" if all(outcomes) else "failed"
    listed = {result: [name for name in results if results[name] == result] for result in ("passed", "failed", "skipped")}
    for result, clients in listed.items():
        if clients:
            print(f"{result}: {', '.join(clients)}")
    print(", ".join(f"{len(clients)} {result}" for result, clients in listed.items()))
    return 0 if listed["passed"] and not listed["failed"] else 1


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev ecosystem", description="Kafka's client libraries against a cluster.")
    parser.add_argument("--against", choices=["walrus", "kafka"], default="walrus",
                        help="three nodes of walrusd (the default), or Apache Kafka, which shows that the checks are right")
    parser.add_argument("--client", action="append", choices=list(CLIENTS), help="only this one; may be repeated")
    parser.add_argument("--variant", action="append", choices=sorted({v for each in CLIENTS.values() for v in each.variants if v}),
                        help="only this one, and only the clients that have it; may be repeated")
    parser.add_argument("--check", action="append",
                        help=f"only this one; may be repeated. Of the libraries: {', '.join(CHECKS)}. Of librdkafka's suite: the "
                             "beginning of a test's name, such as 0081, or TEST:SUBTEST")
    parser.add_argument("--segment-entries", type=int, metavar="N",
                        help="walrusd seals a segment after so many records; each new one raises the leader epoch that clients see")
    parser.add_argument("--login", choices=["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"],
                        help="over TLS, with this mechanism; only of clients whose programs can")
    parser.add_argument("--directory", type=pathlib.Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--walrusd", help=argparse.SUPPRESS)
    chosen = parser.parse_args()
    suites = {name for name, client in CLIENTS.items() if client.language == "librdkafka"}  # their checks have other names
    names = chosen.client or [name for name in (WITH_LOGIN if chosen.login else CLIENTS) if not (chosen.check and name in suites)]
    if (unknown := set(chosen.check or []) - set(CHECKS)) and not set(names) <= suites:
        parser.error(f"no such check: {', '.join(sorted(unknown))}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # stops the servers, too
    chosen.directory = chosen.directory.resolve()
    chosen.directory.mkdir(parents=True, exist_ok=True)
    try:
        return run_all(names, chosen)
    except Trouble as trouble:
        print(f"error: {trouble}", file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main())
