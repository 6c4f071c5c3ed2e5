#!/usr/bin/env -S python3 -B
"""Sends the same requests to walrusd and to Apache Kafka, and compares the answers; called by `./dev ecosystem --differ`."""

import argparse
import concurrent.futures
import json
import pathlib
import shutil
import signal
import sys

import apache_kafka
import cases_consumer_groups
import cases_groups
import cases_records
import cases_security
import cases_share_groups
import cases_topics
import cases_transactions
import recording
from case import Case
from codec import read_schemas
from compare import Meant, report
from connection import Connection
from launch.servers import Trouble
from play import Play
from servers import Kafka, Walrus

# Cases share the turns of versions, so a new one goes to the end, where it leaves the requests of the others as they are.
CASES = (cases_records.CASES | cases_topics.CASES | cases_groups.CASES | cases_security.CASES | cases_transactions.CASES |
         cases_consumer_groups.CASES | cases_share_groups.CASES | {cases_topics.assignments: 1, cases_topics.alter_reassignments: 1})
PATIENCE = 15  # seconds for an answer
SHORT_PATIENCE = 3  # while shrinking: without some steps, others are never answered


def common_versions(schemas, served):
    return {name: range(max(api["versions"][0], served[api["key"]][0]), min(api["versions"][1], served[api["key"]][1]) + 1)
            for name, api in schemas.items()}


def make_cases(seed, schemas, served):
    """The steps of each case, by its name."""
    cases, turns = {}, {}
    for make, count in CASES.items():
        for number in range(count):
            name = f"{make.__name__}.{number}"
            case = Case(f"{seed} {name}", schemas, common_versions(schemas, served), turns, number)
            make(case)
            cases[name] = case.steps
    return cases


def play_all(schemas, server, cases, at_once, patience=PATIENCE):
    with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
        return dict(zip(cases, pool.map(lambda steps: Play(schemas, server, patience).run(steps), cases.values())))


def shrink(steps, differs):
    """The fewest steps before the last one for which `differs` holds: leaves out halves, then quarters, and so on."""
    size = len(steps) - 1
    while size >= 1:
        at = 0
        while at < len(steps) - 1:
            fewer = steps[:at] + steps[min(at + size, len(steps) - 1):]
            if differs(fewer):
                steps = fewer
            else:
                at += size
        size //= 2
    return steps


def show_shrunk(schemas, kafka, walrus, meant, steps, path):
    def last_differences(some):
        answers = [Play(schemas, server, SHORT_PATIENCE).run(some) for server in (kafka, walrus)]
        return dict(meant.unmeant(some, *answers)).get(len(some) - 1, [])
    steps = shrink(steps, lambda some: any(difference.path == path for difference in last_differences(some)))
    print(f"  shrunk to {len(steps)} steps:", *(f"  {json.dumps(step)}" for step in steps[:-1]), sep="\n")
    print(report(steps[-1], last_differences(steps)), flush=True)


def compare(chosen, jars, kafka, walrus):
    served = walrus.served()
    schemas = read_schemas(jars / f"kafka-clients-{apache_kafka.VERSION}.jar", served)
    keeper = Connection(schemas, kafka.port, PATIENCE)
    keeper.log_in("admin")
    kafka.prepare(keeper)
    cases = {name: steps for name, steps in make_cases(chosen.seed, schemas, served).items()
             if not chosen.case or name in chosen.case or name.split(".")[0] in chosen.case}
    of_kafka, of_walrus = play_all(schemas, kafka, cases, 3), play_all(schemas, walrus, cases, 4)
    if chosen.record:
        recording.store(kafka=apache_kafka.VERSION, seed=chosen.seed, schemas=schemas, cases=cases, answers=of_kafka)
    meant, failed = Meant(), 0
    for name, steps in cases.items():
        # Later differences of a case may follow from its first one.
        if first := next(meant.unmeant(steps, of_kafka[name], of_walrus[name]), None):
            number, found = first
            failed += 1
            print(f"{name}, step {number + 1}:\n{report(steps[number], found)}", flush=True)
            if failed <= chosen.shrink:
                show_shrunk(schemas, kafka, walrus, meant, steps[:number + 1], found[0].path)
    total = sum(map(len, cases.values()))
    print(f"seed {chosen.seed}: {len(cases)} cases with {total} steps, {failed} with a difference that is not meant")
    return 1 if failed or not cases else 0


def main():
    parser = argparse.ArgumentParser(prog="./dev ecosystem --differ", description="The same requests to walrusd and to Apache Kafka.")
    parser.add_argument("--differ", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("--seed", type=int, default=1, help="other requests (default: 1)")
    one_or_all = parser.add_mutually_exclusive_group()
    one_or_all.add_argument("--case", action="append", help="only this one, such as records.3, or all of a kind; may be repeated")
    one_or_all.add_argument("--record", action="store_true", help="keep the requests and Kafka's answers, for ./dev test")
    parser.add_argument("--shrink", type=int, default=3, metavar="N", help="how many differences are shrunk (default: 3)")
    parser.add_argument("--directory", type=pathlib.Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--walrusd", type=pathlib.Path, required=True, help=argparse.SUPPRESS)
    chosen = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # stops the servers, too
    directory = chosen.directory.resolve()
    try:
        if not shutil.which("java") or not shutil.which("mvn"):
            raise Trouble("Apache Kafka needs Java 25 and Maven; `./dev test differential` replays its recorded answers without them")
        jars = apache_kafka.fetch_jars(directory / "kafka-jars", apache_kafka.LIBRARIES)
        with Kafka(str(directory), jars) as kafka, Walrus(str(directory), chosen.walrusd.resolve()) as walrus:
            return compare(chosen, jars, kafka, walrus)
    except Trouble as trouble:
        print(f"error: {trouble}", file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main())
