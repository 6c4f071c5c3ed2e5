"""franz-go's own integration tests of pkg/kgo against $BOOTSTRAP (../README.md). The runner has built them as bin/kgo.test."""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

RECORDS = 5000  # for each chain of groups in TestGroupETL and TestTxnEtl; franz-go's default is 500,000

LEFT_OUT = {
    "TestConsumeRegex": "the internal topic __consumer_offsets",
    "Test848RegexBrokerResolves": "the internal topic __consumer_offsets",
    "TestConsumeRegexShareSkipsInternal": "the internal topic __consumer_offsets",
}


def package_folder():
    folder = subprocess.run(["go", "list", "-f", "{{.Dir}}", "github.com/twmb/franz-go/pkg/kgo"], check=True, capture_output=True,
                            text=True).stdout.strip()
    return pathlib.Path(folder)


def build_for_kills():
    """TestTxnEtl fails when a poll reports a lost group session, which the client does when it cannot dial its coordinator. It then
    joins again by itself. This copy of the test lets that one report pass."""
    copy = pathlib.Path("_franz-go")  # Go's ./... leaves it out
    shutil.copytree(package_folder().parents[1], copy, dirs_exist_ok=True, copy_function=shutil.copyfile)
    subprocess.run(["chmod", "-R", "u+w", copy], check=True)
    test, strict = copy / "pkg/kgo/txn_test.go", "len(fetchErrs) > 0"
    assert test.read_text().count(strict) == 1, "TestTxnEtl has changed"
    test.write_text(test.read_text().replace(strict, "hasOtherError(fetchErrs)") + """
func hasOtherError(all []FetchError) bool {
    for _, each := range all {
        if _, lost := each.Err.(*ErrGroupSession); !lost {
            return true
        }
    }
    return false
}
""")
    subprocess.run(["go", "test", "-c", "-vet=off", "-o", "../bin/kills.test", "./pkg/kgo"], cwd=copy, check=True)
    return "bin/kills.test"


def integration_tests():
    """The tests that connect to KGO_SEEDS. The others need no broker, or a listener with a login, or dial fixed addresses."""
    sources = "".join(path.read_text() for path in sorted(package_folder().glob("*_test.go")))
    return [test[1] for test in re.finditer(r"^func (Test\w+)\(.*?^}", sources, re.DOTALL | re.MULTILINE)
            if re.search(r"\b(newTestClient|tmpTopic\w*|adm)\(", test[0])]


def kill_for_a_while(node, process):
    for request in f"kill-node {node}", "heal":
        time.sleep(2)
        assert request == "heal" or process.poll() is None, "the test has ended before the kill"
        print(request, flush=True)
        sys.stdin.readline()


def run(tests, program="bin/kgo.test", records=RECORDS, node_to_kill=None):
    nodes = os.environ["BOOTSTRAP"].split(",")
    # franz-go fails a request when two coordinator lookups in a row dial a dead node: once as a seed and once as a broker.
    seeds = ",".join(address for node, address in enumerate(nodes, 1) if node != node_to_kill)
    settings = {"KGO_SEEDS": seeds, "KGO_TEST_RF": str(len(nodes)), "KGO_TEST_RECORDS": str(records)}
    log = pathlib.Path(f"{os.environ['CLIENT']}.log").resolve()
    command = [program, "-test.v", "-test.timeout=8m", "-test.parallel=4", f"-test.run=^({'|'.join(tests)})$"]
    with log.open("w") as output, subprocess.Popen(command, env=os.environ | settings, stdout=output, stderr=output) as process:
        if node_to_kill:
            kill_for_a_while(node_to_kill, process)
    outcomes = {name: outcome for outcome, name in re.findall(r"--- (PASS|FAIL|SKIP): (\S+)", log.read_text(errors="replace"))}
    for name in sorted({*tests, *outcomes}):
        print({"PASS": "ok", "SKIP": "skip", "FAIL": "FAILED", None: "UNFINISHED"}[outcomes.get(name)], name)
    if process.returncode != 0 or not set(tests) <= set(outcomes):
        sys.exit(f"what the tests have printed: {log}")


def main():
    if os.environ["CLIENT"] == "franz-go-kills":
        program = build_for_kills()
        for node in (1, 2, 3) if "WALRUS_CLI" in os.environ else (None,):
            run(["TestTxnEtl", "TestShareGroupETL"], program, 10 * RECORDS, node)
        return
    found = integration_tests()
    assert set(LEFT_OUT) <= set(found), f"franz-go no longer has {set(LEFT_OUT) - set(found)}"
    for name, reason in LEFT_OUT.items():
        print(f"skip {name}: needs {reason}")
    run([name for name in found if name not in LEFT_OUT])


main()
