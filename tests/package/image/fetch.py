"""Fetches and builds what the tests beside this file need, into $BUILD: all parts, or those named. A test skips if its part is missing."""

import os
import pathlib
import shutil
import subprocess
import sys

import apache_kafka
from launch.servers import Trouble

FETCHED = pathlib.Path(os.environ["BUILD"], "image-test")
JARS = {"java": ["org.testcontainers:testcontainers-kafka:2.0.5", f"org.apache.kafka:kafka-clients:{apache_kafka.VERSION}",
                 *apache_kafka.LOGGER],
        "zookeeper": ["org.apache.zookeeper:zookeeper:3.10.0", "io.dropwizard.metrics:metrics-core:4.2.40",
                      "org.xerial.snappy:snappy-java:1.1.10.13"]}
CONDA = "micromamba create --quiet --yes --prefix ./tools -c conda-forge"
PARTS = {
    "java": ["javac -cp jars/* Broker.java"],
    "node": ["npm install --prefix . --no-audit --no-fund --ignore-scripts @testcontainers/kafka@12 kafkajs@2"],
    "python": [],
    "go": ["go mod tidy", "go build -o module ."],
    "kubernetes": [f"{CONDA} kubernetes-helm kubernetes-server kubernetes-client etcd"],
    "zookeeper": [],
}


def fetch(name):
    folder, programs = FETCHED / name, pathlib.Path(__file__).parent / "modules" / name
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "ready").unlink(missing_ok=True)
    if programs.exists():
        shutil.copytree(programs, folder, dirs_exist_ok=True)
    if name in JARS:
        apache_kafka.fetch_jars(folder / "jars", JARS[name])
    for command in PARTS[name]:
        subprocess.run(command.split(), cwd=folder, check=True)
    (folder / "ready").touch()


if __name__ == "__main__":
    for part in sys.argv[1:] or PARTS:
        try:
            fetch(part)
        except (OSError, subprocess.CalledProcessError, Trouble) as trouble:
            print(f"SKIPPED: the tests with {part}: {trouble}", file=sys.stderr)
