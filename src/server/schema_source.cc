#include "server/schema_source.h"

#include <chrono>

namespace walrus::server {
namespace {

constexpr auto kTurnPoll = std::chrono::milliseconds(10);
constexpr auto kMaxTurnWait = std::chrono::seconds(5);

}  // namespace

void SchemaSource::interrupt() {
  if (registry_) registry_->interrupt();
}

io::Flow<Result<std::string>> SchemaSource::schema(std::uint32_t id) {
  co_return co_await downloads_.run(download(id));
}

io::Flow<Result<std::string>> SchemaSource::download(std::uint32_t id) {
  for (const io::TimePoint until = loop_.now() + kMaxTurnWait; is_busy_; co_await io::delay(loop_, kTurnPoll)) {
    if (loop_.now() > until) co_return fail(ErrorCode::kOverloaded, "other requests wait for the schema registry");
  }
  if (!registry_) {
    WALRUS_CO_ASSIGN(registry_, schema_registry::Registry::open(settings_));
    worker_ = io::make_thread_worker(loop_);
  }
  const auto json = std::make_shared<std::string>();
  const auto work = [registry = registry_.get(), json, id]() -> Status {
    WALRUS_ASSIGN(*json, registry->schema(id));
    return {};
  };
  is_busy_ = true;
  const Status downloaded = co_await io::completion<Status>([&](auto done) { worker_->start(work, done); });
  is_busy_ = false;
  WALRUS_CO_TRY(downloaded);
  co_return std::move(*json);
}

}  // namespace walrus::server
