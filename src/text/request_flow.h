// Requests of the text protocol that run as flows: all but writes and reads of records. Loop thread only.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "io/flow.h"
#include "protocol/text.h"

namespace walrus::text {

/// Gives the reply's text after "OK ". An empty text is a plain OK.
using TextFlow = io::Flow<Result<std::string>>;

/// For a call whose only result is that it has succeeded.
template <class T>
Result<std::string> plain_ok(const Result<T>& result) {
  WALRUS_TRY(result);
  return std::string();
}

/// The views of `packed` have only sizes; their texts are in `bytes`.
TextFlow serve_packed(protocol::Request packed, std::string bytes, auto serve) {
  std::string_view texts = bytes;
  const protocol::Request request = protocol::unpack(packed, texts);
  co_return co_await serve(request);
}

/// The flow `serve(request)`, with a copy of the request whose views stay valid while it waits.
TextFlow with_own_request(const protocol::Request& request, auto serve) {
  std::string bytes;
  protocol::pack(request, bytes);
  return serve_packed(request, std::move(bytes), std::move(serve));
}

}  // namespace walrus::text
