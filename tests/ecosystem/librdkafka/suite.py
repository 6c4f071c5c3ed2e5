"""librdkafka's own tests against $BOOTSTRAP, each in a process of its own (../README.md). build.py has built them."""
import collections
import concurrent.futures
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
from typing import NamedTuple

from build import HERE, KAFKA, SOURCE
from exceptions import LISTED, Listed

TESTS = SOURCE / "tests"
VARIANT = os.environ["VARIANT"]  # the protocol of groups, or `share` for the tests of share consumers
SCENARIO = "noautocreate" if os.environ["CLIENT"].endswith("noautocreate") else "default"
ON_WALRUS = "WALRUS_CLI" in os.environ
AT_ONCE = 8  # most tests wait most of the time
TIMEOUT_MULTIPLIER = 3
# These measure time or need a certain speed, and 0081 adds users.
ALONE = ("0011_produce_batch", "0033_regex_subscribe", "0055_producer_latency", "0127_fetch_queue_backoff",
         "0174_share_consumer_concurrency", "0081_admin")
# If a ListOffsets waits behind a Fetch until its partition is revoked, librdkafka repeats it and fetches that partition again, even after
# close(). In this test the closed consumer then auto-creates the topics that the test deletes. A short wait of the Fetch avoids that.
CLIENT_SETTINGS = {"0033_regex_subscribe": "fetch.wait.max.ms=10\n"}


class Run(NamedTuple):
    test: str
    subtests: str = "*"
    difference: Listed | None = None

    def __str__(self) -> str:
        return self.test if self.subtests[0] in "*!" else f"{self.test} {self.subtests}"


class Outcome(NamedTuple):
    verdict: str
    remark: str
    subtests: collections.Counter[str]


def broker_tests() -> list[str]:
    """The tests of this scenario. The suite flags the tests that need no broker, or only its mock cluster, as local."""
    table = (TESTS / "test.c").read_text().split("struct test tests[] = {")[1].split("{NULL}};")[0]
    entries = dict(entry.split(",", 1) for entry in table.split("_TEST(")[1:])
    assert not (gone := {each.test for each in LISTED} - set(entries)), f"librdkafka no longer has {gone}"
    return [name for name, flags in entries.items()
            if "TEST_F_LOCAL" not in flags and ('"noautocreate"' in flags) == (SCENARIO == "noautocreate")]


def plan(test: str, subtest: str) -> tuple[list[Run], list[Listed]]:
    """The runs of a test or of one of its subtests, and what is left out. A failure ends a run, so each difference has its own."""
    listed = [each for each in LISTED if each.test == test and each.variant in ("", VARIANT) and (ON_WALRUS or not each.failure)]
    if subtest:
        listed = [each for each in listed if not each.subtest or each.subtest.startswith(f"{subtest}:")]
    runs = [Run(test, each.subtest or "*", each) for each in listed if each.failure]
    if subtest and not listed:
        runs.append(Run(test, f"{subtest}:*"))
    elif not subtest and all(each.subtest for each in listed):
        runs.append(Run(test, f"!({'|'.join(each.subtest for each in listed)})"))
    return runs, [each for each in listed if not each.failure]


def judge(run: Run, code: int, output: str) -> Outcome:
    skips = re.findall(r"\[ (\w+):\d+.*: SKIP: (.*?)(?: \])?$", output, re.MULTILINE)
    subtests = collections.Counter(passed=len(re.findall(r"\[ \w+:\d+.*: PASS \([\d.]+s\) \]", output)), skipped=len(skips))
    # The suite can end with PASSED after a failure that it has put off.
    failure = re.search(r'### Test ".*failed at (\S+).*\n(.*)', output)
    if run.difference:
        if failure and run.difference.failure in output:
            return Outcome("differs", run.difference.reason, subtests)
        if not failure and code == 0:
            return Outcome("FAILED", "it is listed as a difference, but has not failed", subtests)
    if failure or code != 0:
        return Outcome("FAILED", " ".join(failure.groups()) if failure else f"exit code {code}", subtests)
    if skip := re.search(r"SKIPPING TEST: ([^[\n]*)", output):
        return Outcome("skipped", skip[1], subtests)
    if f"Test {run.test} PASSED" not in output or (run.subtests[0] != "!" and not subtests.total()):
        return Outcome("FAILED", "it has not run", subtests)
    return Outcome("ok", "; ".join(f"skips {name}: {reason}" for name, reason in dict(skips).items()), subtests)


def execute(run: Run, folder: pathlib.Path) -> Outcome:
    log = folder / (re.sub(r"\W+", "-", str(run)).strip("-") + ".log")
    settings = log.with_suffix(".conf")
    settings.write_text(f"bootstrap.servers={os.environ['BOOTSTRAP']}\ntest.timeout.multiplier={TIMEOUT_MULTIPLIER}\n"
                        + CLIENT_SETTINGS.get(run.test, ""))
    # Nothing else is inherited: variables such as $CI make the suite skip tests, and others name servers to dial.
    environment = {key: os.environ[key] for key in ("PATH", "JAVA_HOME") if key in os.environ} | {
        "TESTS": run.test, "SUBTESTS": run.subtests, "TEST_SCENARIO": SCENARIO, "TEST_KAFKA_VERSION": "4.4.0",
        "TEST_CONSUMER_GROUP_PROTOCOL": "consumer" if VARIANT == "consumer" else "classic",
        "RDKAFKA_TEST_CONF": str(settings), "KAFKA_PATH": str(KAFKA), "BROKERS": os.environ["BOOTSTRAP"],
        "LD_LIBRARY_PATH": f"{SOURCE}/src:{SOURCE}/src-cpp"}
    began = time.monotonic()
    with log.open("w") as output:
        code = subprocess.call(["./test-runner", "-p1"], cwd=TESTS, env=environment, stdin=subprocess.DEVNULL, stdout=output,
                               stderr=output)
    outcome = judge(run, code, re.sub(r"\x1b\[\d+m", "", log.read_text(errors="replace")))
    remark = f": {outcome.remark}" if outcome.remark else ""
    sys.stdout.write(f"{outcome.verdict} {run} ({time.monotonic() - began:.0f} s){remark}\n")
    sys.stdout.flush()
    return outcome


def chosen() -> tuple[list[Run], list[Listed]]:
    runs: list[Run] = []
    left_out: list[Listed] = []
    for beginning, _, subtest in (check.partition(":") for check in sys.argv[1:] or [""]):
        tests = [test for test in broker_tests() if test.startswith(beginning)]
        if not tests:
            sys.exit(f"no test of the scenario {SCENARIO} that needs a broker begins with {beginning}")
        for test in tests:
            if ("_share_" in test) == (VARIANT == "share"):
                more_runs, more_left_out = plan(test, subtest)
                runs += more_runs
                left_out += more_left_out
    return runs, left_out


def main() -> None:
    runs, left_out = chosen()
    for each in left_out:
        print(f"left out {each.test} {each.subtest}".strip() + f": {each.reason}", flush=True)
    folder = pathlib.Path(tempfile.mkdtemp(prefix=f"logs-{VARIANT}-", dir=HERE))
    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:  # the late tests are the long ones
        outcomes = list(pool.map(lambda run: execute(run, folder), [run for run in reversed(runs) if run.test not in ALONE]))
    outcomes += [execute(run, folder) for run in runs if run.test in ALONE]
    verdicts = collections.Counter(outcome.verdict for outcome in outcomes)
    subtests = sum((outcome.subtests for outcome in outcomes), collections.Counter())
    print(f"{len(outcomes)} run: {verdicts['ok']} passed, {verdicts['FAILED']} failed, {verdicts['differs']} listed differences, "
          f"{verdicts['skipped']} skipped by the suite; {len(left_out)} left out. "
          f"Of their subtests {subtests['passed']} passed, and the suite skipped {subtests['skipped']}")
    if verdicts["FAILED"]:
        sys.exit(f"what the tests have printed: {folder}")
    shutil.rmtree(folder)


main()
