"""The row `background` of `./dev bench kafka`: what uploads, repair and cleaning do to a writer's latency. Only walrusd is measured."""
import statistics
import sys
import tempfile
from collections.abc import Callable

from bench_kafka_streams import Cluster, Figures
from launch.clusters import WalrusNode, walrus_nodes
from launch.servers import Programs, Trouble, ask, until
from steady_state import rest


def command(node: WalrusNode, text: str) -> None:
    if not (reply := ask(node.port, text, 300)).startswith("OK"):
        raise Trouble(f"{text}: {reply}")


def one_round(folder: str, programs: Programs) -> dict[str, Figures]:
    # A bucket on the nodes' own disk would load it with writes that no node schedules.
    with (tempfile.TemporaryDirectory(dir="/dev/shm") as bucket,
          walrus_nodes(folder, programs, 3, ["--bucket", bucket, "--monitor-check-ms", "500"]) as nodes):
        first, _, third = nodes
        cluster = Cluster(programs["franz-load"], nodes)
        bulk, other = cluster.create("bulk", 12), cluster.create("other", 12)

        def beside(work: Callable[[], object]) -> Figures:
            return cluster.run([other, "-write=2000"], during=work)[0]

        def repair() -> None:
            until(third.has_caught_up, "the node has caught up")
            until(lambda: not third.metrics()["partitions_short_of_copies"], "all replicas are whole")

        def clean() -> None:
            command(first, "ALTER bulk cleanup.policy=compact")
            until(lambda: sum(node.counter("walrus_cleaner_passes_total") for node in nodes) >= 12, "each partition is cleaned")

        cluster.run([bulk, "-write=0"], [bulk, "-write=0"])
        figures = {"nothing": cluster.run_from_rest([other, "-write=2000"])[0], "uploads": beside(lambda: command(first, "CHECKPOINT"))}
        third.end_process()
        Cluster(programs["franz-load"], nodes[:2]).run([bulk, "-write=0"], [bulk, "-write=0"])
        rest()
        third.start()
        figures["repair"] = beside(repair)
        rest()
        return figures | {"cleaning": beside(clean)}


def measure_background(folder: str, programs: Programs, rounds: int) -> None:
    results = []
    for number in range(rounds):
        print(f"background, round {number + 1} of {rounds}", file=sys.stderr)
        results.append(one_round(folder, programs))
    print("### background: three nodes of walrusd, and a writer of 2,000 records/s with a linger of 10 ms\n")
    print("| beside | for seconds | p50, ms | p99, ms | servers' cores | MB/s of a node's disk |\n" + "|---" * 6 + "|")
    for title in results[0]:
        seconds, p50, p99, cores, disk = (statistics.median(each[title][name] for each in results)
                                          for name in ("seconds", "p50", "p99", "cores", "disk"))
        print(f"| {title} | {seconds:.1f} | {p50:.1f} | {p99:.1f} | {cores:.2f} | {disk / 1e6:.0f} |")
    print(flush=True)
