// A call to another node as a step of a flow (flow.h). Loop thread only.
#pragma once

#include <utility>

#include "io/flow.h"
#include "io/transport.h"

namespace walrus::io {

/// The errors are those of Transport::call().
inline Flow<Result<Message>> await_reply(Transport& transport, NodeId to, Message message, Duration timeout) {
  co_return co_await completion<Result<Message>>(
      [&](auto done) { transport.call(to, std::move(message), timeout, std::move(done)); });
}

}  // namespace walrus::io
