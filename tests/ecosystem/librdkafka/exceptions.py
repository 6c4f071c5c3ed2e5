"""The tests of librdkafka's suite that need a broker, and are not expected to pass."""
from typing import NamedTuple


class Listed(NamedTuple):
    test: str
    subtest: str  # a pattern for "FUNCTION:LINE: ARGUMENTS"; empty for the whole test
    reason: str  # of a difference: its heading in docs/clients/differences.md
    failure: str = ""  # if set, the test is a difference: it runs, and must fail with this in its output. Otherwise it is left out
    variant: str = ""  # if set, the entry applies only to this variant


LISTED = [
    Listed("0019_list_groups", "do_test_list_groups_hang:*", "dials a fixed port that is not the cluster's"),
    Listed("0028_long_topicnames", "", "the suite marks it as a known issue of librdkafka"),
    *(Listed(f"0045_subscribe_update_{test}", "", "expects an eager rebalance, and so fails against Apache Kafka, too", variant="consumer")
      for test in ("non_exist_and_partchange", "topic_remove")),
    Listed("0045_subscribe_many_updates", "do_test_subscribe_many_updates:*with rebalance callback",
           "has a race: if it unsubscribes and subscribes while a revocation waits for its callback, librdkafka leaves the group "
           "and never joins again", variant="consumer"),
    Listed("0047_partial_buf_tmout", "", "the suite marks it as a known issue of librdkafka"),
    Listed("0126_oauthbearer_oidc", "", "dials OAuth servers"),
    Listed("0139_offset_validation_mock", "", "uses only the mock cluster"),
    Listed("0150_telemetry_mock", "", "uses only the mock cluster"),
    Listed("0190_share_consumer_telemetry", "", "needs a telemetry plugin in the broker"),
    Listed("8000_idle", "", "never ends"),
    Listed("8001_fetch_from_follower_mock_manual", "", "uses only the mock cluster"),

    Listed("0045_resubscribe_with_regex", "", "heartbeats of consumer groups and share groups",
           "expected assignment of 2 partitions, got 10", variant="consumer"),
    Listed("0081_admin", "do_test_CreatePartitions:*", "placement of replicas", "replica mismatch"),
    Listed("0081_admin", "do_test_AlterConfigs:*", "configs of brokers", "a node has settings of walrusd"),
    Listed("0081_admin", "do_test_IncrementalAlterConfigs:*", "configs of brokers", "a node has settings of walrusd"),
    *(Listed("0177_share_consumer_transactions", subtest, "records of share groups", "can only be read_committed") for subtest in (
        "do_test_aborted_transaction:*read_uncommitted",
        "do_test_mixed_transactions:*read_uncommitted",
        "do_test_control_records_filtered:*read_uncommitted",
        "do_test_multi_partition_transactions:*read_uncommitted",
        "do_test_interleaved_producers:*read_uncommitted",
        "do_test_mixed_txn_non_txn:*read_uncommitted",
        "do_test_interval_abort_pattern:*read_uncommitted",
        "do_test_dynamic_uncommitted_to_committed:*",
        "do_test_dynamic_committed_to_uncommitted_with_release:*",
        "do_test_dynamic_committed_to_uncommitted_with_reject:*",
        "do_test_two_groups_different_isolation_levels:*")),
]
