#include "io/flow.h"

namespace walrus::io {

Flow<> delay(Loop& loop, Duration time) {
  Timer timer;
  co_await completion<void>([&](auto done) { timer = loop.after(time, std::move(done)); });
}

}  // namespace walrus::io
