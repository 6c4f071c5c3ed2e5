#include "run_loop.h"

#include <algorithm>

#include "base/assert.h"
#include "channel.h"

namespace walrus::client {
namespace {

constexpr std::chrono::seconds kPartitionsInterval{30};

}  // namespace

void RunLoop::Mailbox::post(Task task, std::chrono::milliseconds delay) {
  const std::scoped_lock lock(mutex_);
  tasks_.emplace(std::chrono::steady_clock::now() + delay, std::move(task));
  changed_.notify_one();
}

RunLoop::Task RunLoop::Mailbox::take() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return !tasks_.empty(); });
  while (std::chrono::steady_clock::now() < tasks_.begin()->first) changed_.wait_until(lock, tasks_.begin()->first);
  return std::move(tasks_.extract(tasks_.begin()).mapped());
}

void RunLoop::find_partitions(Client& client, const std::string& topic, const Found& found, std::uint32_t known) {
  const auto on_count = [this, &client, topic, found, known](const Result<std::uint32_t>& count) {
    if (!count) return fail_unless_ending(count.error());
    partitions_ = *count;
    for (std::uint32_t partition = known; partition < *count && !ending(); ++partition) found(partition, known > 0);
    post([this, &client, topic, found, now = std::max(known, *count)] { find_partitions(client, topic, found, now); },
         kPartitionsInterval);
  };
  call([&client, topic] { return client.partitions(topic); }, on_count);
}

void RunLoop::fail(const Error& error) {
  if (outcome_) outcome_ = std::unexpected(error);
}

void RunLoop::fail_unless_ending(const Error& error) {
  if (!ending()) fail(error);
}

Result<void> RunLoop::run(const std::function<bool()>& finished) {
  WALRUS_ASSERT(!Channel::on_any_thread(),
                "a callback or coroutine must not run a Consumer or Worker: it would wait for itself");
  const std::stop_callback wake(stop_, [this] { post([] {}); });
  while (!ending() || !finished()) {
    try {
      mailbox_->take()();
    } catch (...) {
      if (!thrown_) thrown_ = std::current_exception();
    }
  }
  if (thrown_) std::rethrow_exception(thrown_);
  return outcome_;
}

}  // namespace walrus::client
