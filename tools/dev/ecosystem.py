#!/usr/bin/env python3
"""Runs the programs of tests/ecosystem against a cluster on this machine; called by `./dev ecosystem`.

A client whose tools or packages are missing is skipped, and the run says so at its end.
"""
from __future__ import annotations

import argparse
import contextlib
import functools
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import threading
import time
from dataclasses import dataclass

import apache_kafka
from bench_servers import Server, Trouble, Walrus, ask, free_ports

SOURCES = pathlib.Path(__file__).resolve().parents[2] / "tests" / "ecosystem"
PATIENCE = 600  # seconds for all checks of one client


class KafkaNode:
    """One node of Apache Kafka, so the leader comes back after it was killed."""

    def __init__(self, directory: pathlib.Path) -> None:
        jars = apache_kafka.fetch_jars(directory / "kafka-jars", apache_kafka.LIBRARIES)
        self.servers: list[Server] = [apache_kafka.ApacheKafka(str(directory), jars)]

    def start(self) -> str:
        return f"127.0.0.1:{self.servers[0].start().port}"

    def kill_leader(self, _: str) -> None:
        self.servers[0].end_process(hard=True)
        self.servers[0].start()

    def heal(self) -> None:
        """The node is up already."""


class WalrusCluster:
    """Three nodes. One that was killed stays away until heal()."""

    def __init__(self, directory: pathlib.Path, walrusd: str, login: str | None) -> None:
        self.kafka_ports = free_ports(3)
        self.login = login
        self.walrus_cli = pathlib.Path(walrusd).parents[2] / "cli" / "walrus-cli"
        if login:
            make_certificates(directory)
        self.servers: list[Walrus] = []
        for index, port in enumerate(self.kafka_ports):
            flags = ["--node-id", str(index + 1), "--kafka-port", str(port)]
            if index > 0:
                flags += ["--join", f"127.0.0.1:{self.servers[0].raft_port}"]
            if login:
                flags += ["--tls-cert", f"{directory}/node.crt", "--tls-key", f"{directory}/node.key", "--tls-ca",
                          f"{directory}/ca.crt", "--tls-clients", "optional"]
            self.servers.append(Walrus(str(directory), {"walrusd": walrusd}, *flags))

    def start(self) -> str:
        for server in self.servers:
            server.start()
        self.wait_until_complete()
        if self.login:
            # Without a login one may only see how the cluster is, which this program does.
            self.ask("user", "add", "checks", "--admin", password="")
            self.ask("acl", "add", "ANONYMOUS", "describe", "cluster")
            self.ask("acl", "add", "ANONYMOUS", "describe", "topics", "")
        return ",".join(f"127.0.0.1:{port}" for port in self.kafka_ports)

    def ask(self, *command: str, password: str = "secret") -> None:
        user = ["--user", "checks"] if password else []
        done = subprocess.run([self.walrus_cli, "--addr", f"127.0.0.1:{self.servers[0].port}", *user, *command],
                              input="secret", env=os.environ | {"WALRUS_PASSWORD": password}, capture_output=True, text=True,
                              check=False)
        if done.returncode != 0:
            raise Trouble(f"walrus-cli {' '.join(command)}: {done.stderr}")

    def wait_until_complete(self) -> None:
        deadline = time.monotonic() + 60
        while not all(json.loads(ask(server.port, "METRICS")[3:])["voters"] == 3 for server in self.servers):
            if time.monotonic() > deadline:
                raise Trouble("the three nodes have not formed a cluster within a minute")
            time.sleep(0.1)

    def kill_leader(self, topic: str) -> None:
        state = json.loads(ask(self.servers[0].port, f"STATE {topic}")[3:])
        self.servers[state["segments"][-1]["leader_node"] - 1].end_process(hard=True)

    def heal(self) -> None:
        for server in self.servers:
            if server.process is None:
                server.start()
        self.wait_until_complete()


def make_certificates(directory: pathlib.Path) -> None:
    """ca.crt, and node.crt with its key, for nodes on this machine."""
    new = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"]
    for command in (["req", "-x509", *new, "-keyout", "ca.key", "-out", "ca.crt", "-days", "2", "-subj", "/CN=ca"],
                    ["req", "-new", *new, "-keyout", "node.key", "-out", "node.csr", "-subj", "/CN=node", "-addext",
                     "subjectAltName=IP:127.0.0.1"],
                    ["x509", "-req", "-in", "node.csr", "-CA", "ca.crt", "-CAkey", "ca.key", "-copy_extensions", "copy",
                     "-days", "2", "-out", "node.crt"]):
        subprocess.run(["openssl", *command], cwd=directory, check=True, capture_output=True)


@dataclass(frozen=True)
class Language:
    """How the programs in a folder get their packages and are built, in a copy of it."""

    tools: tuple[str, ...]
    jars: tuple[str, ...] = ()
    fetch: tuple[str, ...] = ()
    build: str = "true"
    folder: str = ""  # below tests/ecosystem, if it has another name


LANGUAGES = {
    "java": Language(("java", "javac", "mvn"),
                     jars=(f"org.apache.kafka:kafka-clients:{apache_kafka.VERSION}", "org.slf4j:slf4j-nop:1.7.36")),
    "java-3": Language(("java", "javac", "mvn"), folder="java",
                       jars=("org.apache.kafka:kafka-clients:3.9.1", "org.slf4j:slf4j-nop:1.7.36")),
    "streams": Language(("java", "javac", "mvn"),
                        jars=(f"org.apache.kafka:kafka-streams:{apache_kafka.VERSION}", "org.slf4j:slf4j-nop:1.7.36")),
    "connect": Language(("java", "javac", "mvn"),
                        jars=("org.apache.kafka:connect-runtime:4.3.1", "org.apache.kafka:connect-file:4.3.1",
                              "org.slf4j:slf4j-nop:1.7.36")),
    "go": Language(("go",), fetch=("go mod tidy",), build="go build -o bin/ ./..."),
    "node": Language(("node", "npm"), fetch=("npm install --no-audit --no-fund --ignore-scripts",)),
    "python": Language((), fetch=(f"{sys.executable} -m venv venv", "venv/bin/pip install --quiet -r requirements.txt")),
    "rust": Language(("cargo", "cc", "make"), fetch=("cargo fetch",), build="cargo build"),
}

# Each client with its folder and its command there.
CLIENTS = {
    "java": ("java", "java -cp jars/* Checks.java"),
    "java-3": ("java-3", "java -cp jars/* Checks.java"),
    "streams": ("streams", "java -cp jars/* WordCount.java"),
    "connect": ("connect", "java -cp jars/* CopyFile.java"),
    "franz-go": ("go", "bin/franz"),
    "sarama": ("go", "bin/sarama"),
    "kafka-go": ("go", "bin/segmentio"),
    "kafkajs": ("node", "node checks.js"),
    "confluent-kafka": ("python", "venv/bin/python confluent.py"),
    "aiokafka": ("python", "venv/bin/python aio.py"),
    "rdkafka": ("rust", "target/debug/checks"),
}


@functools.cache
def prepare(name: str, directory: pathlib.Path) -> pathlib.Path:
    """The folder with the programs of a language and their packages. Trouble names what is missing."""
    language = LANGUAGES[name]
    for tool in language.tools:
        if shutil.which(tool) is None:
            raise Trouble(f"`{tool}` is not installed")
    folder = directory / name
    shutil.copytree(SOURCES / (language.folder or name), folder, dirs_exist_ok=True)
    if language.jars:
        apache_kafka.fetch_jars(folder / "jars", list(language.jars))
    for command in language.fetch:
        done = subprocess.run(command.split(), cwd=folder, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise Trouble(f"`{command}` failed: {(done.stderr or done.stdout).strip()[-1500:]}")
    return folder


# Those whose programs can log in.
WITH_LOGIN = ("java", "java-3", "kafkajs", "confluent-kafka", "aiokafka")


def run(name: str, folder: pathlib.Path, checks: list[str], cluster: KafkaNode | WalrusCluster, bootstrap: str) -> bool:
    """Whether all checks have passed. Kills a leader when the program asks for it."""
    language, command = CLIENTS[name]
    if subprocess.run(LANGUAGES[language].build.split(), cwd=folder, check=False).returncode != 0:
        return False
    environment = {**os.environ, "BOOTSTRAP": bootstrap, "CLIENT": name}
    if isinstance(cluster, WalrusCluster) and cluster.login:
        environment |= {"LOGIN": cluster.login, "CA": str(folder.parent / "ca.crt")}
    with subprocess.Popen([*command.split(), *checks], cwd=folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True, env=environment) as program:
        assert program.stdout is not None  # a pipe
        late = threading.Timer(PATIENCE, program.kill)
        late.start()
        try:
            for line in program.stdout:
                print(f"{name}: {line}", end="", flush=True)
                if line.startswith("kill-leader "):
                    cluster.kill_leader(line.split()[1])
                    with contextlib.suppress(BrokenPipeError):  # the program has failed and says why
                        print("killed", file=program.stdin, flush=True)
        except BaseException:
            program.kill()
            raise
        finally:
            late.cancel()
    return program.returncode == 0


def run_all(names: list[str], checks: list[str], directory: pathlib.Path, cluster: KafkaNode | WalrusCluster) -> int:
    results: dict[str, list[str]] = {"passed": [], "failed": [], "skipped": []}
    bootstrap = cluster.start()
    for name in names:
        try:
            folder = prepare(CLIENTS[name][0], directory)
        except Trouble as trouble:
            print(f"{name}: SKIPPED, {trouble}", flush=True)
            results["skipped"].append(name)
            continue
        passed = run(name, folder, checks, cluster, bootstrap)
        results["passed" if passed else "failed"].append(name)
        cluster.heal()
    for result, clients in results.items():
        if clients:
            print(f"{result}: {', '.join(clients)}")
    print(", ".join(f"{len(clients)} {result}" for result, clients in results.items()))
    return 0 if results["passed"] and not results["failed"] else 1


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev ecosystem", description="Kafka's client libraries against a cluster.")
    parser.add_argument("--against", choices=["walrus", "kafka"], default="walrus",
                        help="three nodes of walrusd (the default), or Apache Kafka, which shows that the checks are right")
    parser.add_argument("--client", action="append", choices=list(CLIENTS), help="only this one; may be repeated")
    parser.add_argument("--check", action="append", choices=["codecs", "time", "group", "admin", "outage"],
                        help="only this one; may be repeated")
    parser.add_argument("--login", choices=["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"],
                        help="over TLS, with this mechanism; only of clients whose programs can")
    parser.add_argument("--directory", type=pathlib.Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--walrusd", help=argparse.SUPPRESS)
    chosen = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # stops the servers, too
    directory = chosen.directory.resolve()
    directory.mkdir(parents=True, exist_ok=True)
    cluster: KafkaNode | WalrusCluster | None = None
    failed = 1
    try:
        cluster = (KafkaNode(directory) if chosen.against == "kafka" else
                   WalrusCluster(directory, chosen.walrusd, chosen.login))
        for server in cluster.servers:
            server.keep = True  # until all has passed
        failed = run_all(chosen.client or list(WITH_LOGIN if chosen.login else CLIENTS), chosen.check or [], directory, cluster)
    except Trouble as trouble:
        print(f"error: {trouble}", file=sys.stderr)
    finally:
        for server in cluster.servers if cluster else []:
            server.keep = failed != 0
            server.stop()
            if server.keep:
                print(f"data and logs of a node: {server.folder}", file=sys.stderr)
    return failed


if __name__ == "__main__":
    sys.exit(main())
