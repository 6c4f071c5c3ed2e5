// The handlers of the routes (http/routes.cc), by the file that defines them.
#pragma once

#include "http/exchange.h"

namespace walrus::http {

// pages.cc
Handler get_health, get_readiness, get_metrics, get_file;
// cluster.cc
Handler get_cluster, get_join_token, get_history, list_nodes, get_node, remove_node, set_draining, list_connections,
    close_connection;
// topics.cc
Handler list_topics, get_topic, create_topic, alter_topic, delete_topic, restore_topic, get_defaults, alter_defaults;
// partitions.cc
Handler list_partitions, list_segments, get_timeline, trim_partition, fence_partition, recover_partition;
// writes.cc
Handler write_records, register_producer, redrive;
// reads.cc
Handler read_records, read_value, get_schema;
// groups.cc
Handler list_groups, list_topics_of_group, delete_kafka_group, get_group, configure_queue, delete_group, seek_group;
// consumers.cc
Handler read_in_group, commit_position, lease_records, acknowledge, give_up_lease, extend_lease;
// diagnostics.cc
Handler get_diagnostics, get_log_level, set_log_level, run_self_test;
// quotas.cc
Handler list_quotas, set_quota;
// mirrors.cc
Handler list_mirrors;
// transactions.cc
Handler list_transactions, abort_transaction;
// logins.cc
Handler get_login, log_in, sign_in, log_out;

// users.cc
Handler list_users, set_user, delete_user, list_acls, change_acls, check_access;

}  // namespace walrus::http
