walrus_proto(metadata cold metadata.proto backup_commands.proto client_commands.proto mirror_commands.proto partition_commands.proto
  shared_messages.proto since_level.proto)
# The simulator replaces this file's object by one with planted bugs.
set_source_files_properties(state/transactions/transaction_table.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
walrus_module(metadata COLD PUBLIC walrus_raft walrus_metadata_proto)
