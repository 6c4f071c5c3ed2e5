"""Every shipped alert, with its real waits, on series that promtool makes up."""

import pathlib
import re
import subprocess
import tempfile
import unittest

import yaml
from scraping import SHIPPED, needs_prometheus

GROUP = '{topic="t",group="g",kind="kafka"}'
IDS = 'walrus_metadata_bytes{table="transactional_ids"}'
PROBLEMS = 'walrus_problems{{kind="{}"}}'
FINDINGS = 'walrus_findings{{kind="{}"}}'
NAMED = 'walrus_partition_problem{kind="unreadable",partition="t"}'
WRITES = 'walrus_request_duration_seconds_bucket{{op="write",le="{}"}}'
# Two hours, a sample a minute. A number is a constant, and a pair is a first value and a step.
HEALTHY = {"up": 1, "walrus_raft_has_leader": 1, "walrus_partitions_unavailable": 0, "walrus_lost_segments": 0,
           "walrus_disk_size_bytes": 10000, "walrus_disk_free_bytes": 2000, 'walrus_peer_up{peer="3"}': 1, "walrus_in_trouble": 0,
           "walrus_partitions_short_of_copies": 0, "walrus_repair_copies_failed_total": 5, "walrus_damage_found_total": 0,
           "walrus_uptime_seconds": (9000, 60), "walrus_queue_dead_total" + GROUP: 5, "walrus_group_lag_seconds" + GROUP: 200,
           WRITES.format("0.5"): (0, 995), WRITES.format("1"): (0, 1000), WRITES.format("+Inf"): (0, 1000),
           "walrus_request_duration_seconds_count": (0, 1000), 'walrus_request_errors_total{fault="server"}': (0, 5),
           'walrus_request_errors_total{fault="client"}': (0, 500), "walrus_failed_logins_total": (0, 30),
           "walrus_metadata_budget_bytes": 1000, IDS: 400, 'walrus_metadata_bytes{table="offsets"}': 390,
           "walrus_backup_late": 0, "walrus_backup_failing": 0, "walrus_backup_successors": 0, "walrus_backup_held": 0,
           "walrus_oldest_transaction_age_seconds": 200, "walrus_cleaner_failed_passes_total": 3, "walrus_cleaner_paused": 0,
           "walrus_oidc_keys_failing": 0,
           **{FINDINGS.format(kind): 0 for kind in ("disk_nearly_full", "inodes_nearly_gone", "scrub_late", "long_transaction",
                                                    "metadata_full", "certificate_expired", "no_failure_tolerated", "disk_filling")},
           **{PROBLEMS.format(kind): 0 for kind in ("unreadable", "bad_replica", "disk_full")}, "walrus_disk_free_inodes": 50000,
           "walrus_scrub_finished_timestamp_seconds": (1, 60), "walrus_scrub_interval_seconds": 600,
           "walrus_clock_timestamp_seconds": (2, 60)}
# The alerts that fire, and how the first of two nodes differs from a healthy one; with BOTH, so does the second.
BOTH = True
CASES = [("", {}, BOTH),
         ("NodeDown", {"up": 0}, not BOTH),
         ("NodeDown ClusterDown", {"up": 0}, BOTH),
         ("LinkBroken", {"walrus_raft_has_leader": 0, "walrus_partitions_unavailable": 7, 'walrus_peer_up{peer="3"}': 0}, not BOTH),
         ("LinkUnreliable", {FINDINGS.format("link_corrupts"): 1}, not BOTH),
         ("ShortOfMemory", {FINDINGS.format("pool_nearly_full"): 1}, not BOTH),
         ("Overloaded", {PROBLEMS.format("overloaded"): 1}, not BOTH),
         ("NoRaftLeader PartitionsUnavailable", {"walrus_raft_has_leader": 0, "walrus_partitions_unavailable": 7}, BOTH),
         ("PartitionsUnavailable", {"walrus_partitions_unavailable": 1}, not BOTH),
         ("PartitionsUnreadable", {PROBLEMS.format("unreadable"): 1, NAMED: 1}, not BOTH),
         ("PartitionsUnreadable", {PROBLEMS.format("unreadable"): 1}, not BOTH),
         ("", {PROBLEMS.format("unreadable"): 1, NAMED: 1, "walrus_raft_has_leader": 0}, not BOTH),
         ("NodeProblem", {PROBLEMS.format("disk_full"): 1}, not BOTH),
         ("BadReplicas", {PROBLEMS.format("bad_replica"): 3}, not BOTH),
         ("InodesNearlyGone", {FINDINGS.format("inodes_nearly_gone"): 1}, not BOTH),
         ("ScrubLate", {FINDINGS.format("scrub_late"): 1}, not BOTH),
         ("ScrubLate", {FINDINGS.format("scrub_late"): 1, "walrus_scrub_finished_timestamp_seconds": 0}, not BOTH),
         ("", {"walrus_scrub_finished_timestamp_seconds": 0, "walrus_scrub_interval_seconds": 0}, BOTH),
         ("ClockOff", {"walrus_clock_timestamp_seconds": (-7200, 60)}, not BOTH),
         ("SegmentsLost", {"walrus_lost_segments": 1}, not BOTH),
         ("DiskNearlyFull", {FINDINGS.format("disk_nearly_full"): 1}, not BOTH),
         ("DiskFillsUp", {"walrus_disk_free_bytes": (6000, -30)}, not BOTH),
         ("MetadataNearlyFull", {FINDINGS.format("metadata_nearly_full"): 1}, BOTH),
         ("MetadataNearlyFull MetadataFull", {FINDINGS.format("metadata_full"): 1}, BOTH),
         ("BackupLate", {"walrus_backup_late": 1}, BOTH),
         ("BackupFailing", {"walrus_backup_failing": 1}, BOTH),
         ("BackupHasAnotherCluster", {"walrus_backup_successors": 1}, BOTH),
         ("BackupHasAnotherCluster", {"walrus_backup_held": 1}, BOTH),
         ("NodeUnreachable", {'walrus_peer_up{peer="3"}': 0}, BOTH),
         ("NodeDegraded", {"walrus_in_trouble": 1}, not BOTH),
         ("UnderReplicated", {"walrus_partitions_short_of_copies": 2}, BOTH),
         ("RepairFailing", {"walrus_repair_copies_failed_total": (0, 1)}, not BOTH),
         ("DamageFound", {"walrus_damage_found_total": (0, 1)}, not BOTH),
         ("DamageFound", {"walrus_damage_found_total": 1, "walrus_uptime_seconds": 60}, not BOTH),
         ("", {"walrus_damage_found_total": 1}, BOTH),
         ("DeadLetters", {"walrus_queue_dead_total" + GROUP: (0, 1)}, not BOTH),
         ("DeadLettersWaiting", {"walrus_queue_dead_waiting" + GROUP: 1}, not BOTH),
         ("GroupBehind", {"walrus_group_lag_seconds" + GROUP: (0, 60)}, not BOTH),
         ("GroupBehind", {"walrus_group_lag_seconds" + GROUP: 400}, not BOTH),
         ("", {"walrus_group_lag_seconds" + GROUP: (90000, -60)}, not BOTH),
         ("TransactionOpen", {FINDINGS.format("long_transaction"): 1}, BOTH),
         ("", {"walrus_mirror_partitions_stopped": 0, "walrus_mirror_problems": 0, "walrus_mirror_lag_seconds": 200}, BOTH),
         ("MirrorStopped", {"walrus_mirror_partitions_stopped": 1}, BOTH),
         ("MirrorFailing", {"walrus_mirror_problems": 1}, BOTH),
         ("MirrorBehind", {"walrus_mirror_lag_seconds": (0, 60)}, BOTH),
         ("CompactionFailing", {"walrus_cleaner_failed_passes_total": (0, 1)}, not BOTH),
         ("CompactionPaused", {"walrus_cleaner_paused": 1}, not BOTH),
         ("SlowWrites", {WRITES.format("0.5"): (0, 900)}, not BOTH),
         ("ServerErrors", {'walrus_request_errors_total{fault="server"}': (0, 20)}, not BOTH),
         ("CertificateExpires", {FINDINGS.format("certificate_expiring"): 1}, not BOTH),
         ("CertificateExpires CertificateExpired", {FINDINGS.format("certificate_expired"): 1}, not BOTH),
         ("FailureNotTolerated", {FINDINGS.format("no_failure_tolerated"): 1}, BOTH),
         ("Finding", {FINDINGS.format("disk_filling"): 1}, not BOTH),
         ("OidcKeysFailing", {"walrus_oidc_keys_failing": 1}, not BOTH),
         ("FailedLogins", {"walrus_failed_logins_total": (0, 90)}, not BOTH)]


def input_series(instance, series):
    for name, value in series.items():
        first, step = value if isinstance(value, tuple) else (value, 0)
        metric, _, labels = name.rstrip("}").partition("{")
        yield {"series": f'{metric}{{job="walrus",instance="{instance}",{labels}}}', "values": f"{first}{step:+}x120"}


def promtool_test(alerts, changes, both):
    return {"name": f"{alerts or 'none'}: {changes}", "interval": "1m",
            "input_series": [*input_series("a", HEALTHY | changes), *input_series("b", HEALTHY | changes if both else HEALTHY)],
            "promql_expr_test": [{"expr": 'group by (alertname) (ALERTS{alertstate="firing"})', "eval_time": "2h",
                                  "exp_samples": [{"labels": f'{{alertname="Walrus{name}"}}', "value": 1} for name in alerts.split()]}]}


class Rules(unittest.TestCase):
    def promtool(self, *words):
        done = subprocess.run(["promtool", *words], text=True, capture_output=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    @needs_prometheus
    def test_each_fires_for_its_cause_alone(self):
        self.promtool("check", "rules", "--lint-fatal", SHIPPED / "alerts.yml")
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "cases.yml"
        path.write_text(yaml.safe_dump({"rule_files": [str(SHIPPED / "alerts.yml")], "evaluation_interval": "5m",
                                        "tests": [promtool_test(*case) for case in CASES]}))
        self.promtool("test", "rules", path)

    def test_each_has_a_case_and_is_in_the_manual(self):
        groups = yaml.safe_load((SHIPPED / "alerts.yml").read_text())["groups"]
        shipped = {rule["alert"] for group in groups for rule in group["rules"]}
        self.assertEqual(shipped, {f"Walrus{name}" for alerts, _, _ in CASES for name in alerts.split()})
        manual = (SHIPPED.parents[1] / "docs/operating/monitoring.md").read_text(encoding="utf-8")
        self.assertEqual({name for name in shipped if f"`{name}`" not in manual}, set())

    def test_the_rules_and_the_manual_name_the_findings_that_there_are(self):
        def find(pattern, path):
            return re.findall(pattern, (SHIPPED.parents[1] / path).read_text(encoding="utf-8"))

        kinds = {kind: severity.lower() for kind, severity in find(r'{"(\w+)", Severity::k(\w+)', "src/health/finding.h")}
        self.assertEqual(dict(find(r"\| `(\w+)` \| (critical|error|warning) \|", "docs/operating/health.md")), kinds)
        in_rules = "|".join(find(r'walrus_findings{kind=~?"([\w|]+)"', SHIPPED / "alerts.yml")).split("|")
        self.assertLessEqual(set(in_rules), set(kinds))
