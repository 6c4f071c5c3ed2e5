// A share session's turn to give its member a record at its last delivery attempt. The sessions of all nodes ask for it
// at the group's first work queue (cursors/member_turns.h). If that queue cannot answer, the session goes ahead. Loop
// thread only.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "io/loop.h"
#include "metadata/state/cursors/cursors.h"

namespace walrus::kafka {

struct Context;

class ShareTurn {
 public:
  ShareTurn(const Context& context, std::string group, metadata::LeaseHolder holder)
      : context_(context), group_(std::move(group)), holder_(holder) {}

  /// `done` gets false if another session of the member has the turn. It never runs before this returns.
  void take(std::function<void(bool)> done);
  /// Renews the turn as long as `needed` returns true. Then the turn is left to lapse: a member that fails must not get
  /// the next last attempt from another node just before it is gone.
  void keep_while(std::function<bool()> needed);
  void end();

 private:
  const Context& context_;
  const std::string group_;
  const metadata::LeaseHolder holder_;
  std::string partition_;  // where the turn was asked for; empty: nowhere
  io::Timer renewal_;
};

}  // namespace walrus::kafka
