"""Builds librdkafka's test-runner in source/tests, once, and in kafka/ what the tests use of Kafka's distribution."""
import fcntl
import json
import os
import pathlib
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
SOURCE = HERE / "source"
KAFKA = HERE / "kafka"

CONFIGURE = ["./configure", "--no-download", "--disable-optimization", "--disable-debug-symbols", "--disable-gssapi",
             "--disable-curl", "--disable-lz4-ext"]

# Changes to the suite's runner, never to a test: a file in tests/, a text that occurs once in it, and the replacement.
CHANGES = [
    # $TESTS is the name of one test. Several tests have the same number.
    ("test.c", "!strstr(tests_to_run, testnum)", "strcmp(tests_to_run, test->name)"),
    # $SUBTESTS is a pattern as in bash, which can also say "all but these".
    ("test.c", "!strstr(test_curr->subtest, subtests_to_run)", "fnmatch(subtests_to_run, test_curr->subtest, FNM_EXTMATCH)"),
    ("test.c", "#include <stdarg.h>", "#define _GNU_SOURCE\n#include <fnmatch.h>\n#include <stdarg.h>"),
    # A thread that was preempted at the end of this wait would pass -1, which waits for ever.
    ("test.c", "(int)(abs_timeout - test_clock()) / 1000", "abs((int)(abs_timeout - test_clock())) / 1000"),
    # The proxy that breaks connections listens on the loopback address, not on all.
    ("sockem.c", "if (bind(ls,", "((struct sockaddr_in *)&sin6)->sin_addr.s_addr = htonl(INADDR_LOOPBACK);\nif (bind(ls,"),
]

SCRIPTS = {"kafka-run-class.sh": "", "kafka-topics.sh": "org.apache.kafka.tools.TopicCommand",
           "kafka-acls.sh": "org.apache.kafka.tools.AclCommand"}


def fetched_source() -> pathlib.Path:
    packages = json.loads(subprocess.check_output(["cargo", "metadata", "--format-version", "1"], cwd=HERE))["packages"]
    crate, = (package for package in packages if package["name"] == "rdkafka-sys")
    return pathlib.Path(crate["manifest_path"]).parent / "librdkafka"


def write_kafka_scripts() -> None:
    shutil.rmtree(KAFKA, ignore_errors=True)
    (KAFKA / "bin").mkdir(parents=True)
    (KAFKA / "libs").symlink_to(HERE.parent / "tools" / "jars")
    for name, main in SCRIPTS.items():
        script = KAFKA / "bin" / name
        script.write_text("#!/bin/sh\nexec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dorg.slf4j.simpleLogger.defaultLogLevel=warn "
                          f'-cp "$KAFKA_PATH/libs/*:$CLASSPATH" {main} "$@"\n')
        script.chmod(0o755)


def build(fetched: pathlib.Path) -> None:
    shutil.rmtree(SOURCE, ignore_errors=True)
    shutil.copytree(fetched, SOURCE)
    for name, old, new in CHANGES:
        file = SOURCE / "tests" / name
        assert file.read_text().count(old) == 1, f"{name} has changed: {old}"
        file.write_text(file.read_text().replace(old, new))
    make = ["make", f"-j{os.cpu_count()}"]
    log = HERE / "build.log"
    with log.open("w") as output:
        for command in CONFIGURE, [*make, "libs"], [*make, "-C", "tests", "build", "java"]:
            if subprocess.call(command, cwd=SOURCE, env=os.environ | {"KAFKA_PATH": str(KAFKA)}, stdout=output, stderr=output):
                sys.exit(f"`{' '.join(command)}` has failed: {log}")


def main() -> None:
    fetched, done = fetched_source(), SOURCE / "built"
    wanted = repr((fetched.parent.name, CONFIGURE, CHANGES))
    with open(HERE / "build.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # variants may be run side by side
        if not done.exists() or done.read_text() != wanted:
            write_kafka_scripts()
            build(fetched)
            done.write_text(wanted)


if __name__ == "__main__":
    main()
