// Creates the first administrator of the cluster, once all nodes support users. Retries until that succeeds.
//
// Loop thread of the metadata client, which outlives the object.
#pragma once

#include <memory>

#include "io/loop.h"
#include "metadata/metadata_client.h"

namespace walrus::server {

class FirstUser {
 public:
  /// `command` is a SetUser. If it requires BE_FIRST, it is not proposed when users exist. Without BE_FIRST, the
  /// DENYs that keep the user from administering the cluster are removed, too.
  FirstUser(io::Loop& loop, metadata::MetadataClient& metadata, metadata::Command command);

 private:
  void make();
  void remove_denials();
  void finish(const Status& outcome);

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  const metadata::Command command_;
  bool begun_ = false;
  io::Timer retry_;
  metadata::MetadataClient::Subscription changes_;
};

}  // namespace walrus::server
