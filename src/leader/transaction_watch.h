// Tells the leaders of a shard when the transactions of their partitions have changed, and opens a leader for that if
// no request has. It repeats this until each decided transaction has its marker, so no transaction can hang. Loop
// thread only.
#pragma once

#include <functional>
#include <set>
#include <string_view>

#include "leader/leader_table.h"

namespace walrus::leader {

class TransactionWatch {
 public:
  /// Whether this shard of this node is to lead the partition.
  using Leads = std::function<bool(const metadata::PartitionInfo&)>;

  TransactionWatch(io::Loop& loop, metadata::MetadataClient& metadata, LeaderTable& leaders, Leads leads)
      : loop_(loop), metadata_(metadata), leaders_(leaders), leads_(std::move(leads)) {}

  /// REQUIRES: the leaders have followed the view.
  void on_view(const metadata::View& before, const metadata::View& now);
  void stop();

 private:
  void visit(PartitionId id);

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  LeaderTable& leaders_;
  const Leads leads_;
  std::set<PartitionId> unsettled_;
  io::Timer retry_;
  bool stopped_ = false;
};

}  // namespace walrus::leader
