#include "walrus/client/worker.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <map>
#include <thread>
#include <vector>

#include "answer.h"
#include "run_loop.h"
#include "walrus/client/partitions.h"

namespace walrus::client {
namespace {

constexpr std::uint32_t kMaxThreads = 1'000;
constexpr std::chrono::milliseconds kRecheckInterval{500};

/// The caller's thread talks to the cluster; the others only call the handler.
class Working {
 public:
  Working(Client& client, const WorkerOptions& options, const std::stop_token& stop, const Worker::Handler& handle)
      : client_(client), options_(options), handle_(handle), loop_(stop, options.on_retry) {}

  Result<void> run() {
    std::vector<std::jthread> threads(options_.threads);
    for (std::jthread& thread : threads) thread = std::jthread([this](const std::stop_token& over) { work(over); });
    loop_.find_partitions(client_, options_.topic, [this](std::uint32_t number, bool /*added*/) {
      lease_again(partition_name(options_.topic, number));
    });
    extend_leases();
    recheck_last_attempt();
    return loop_.run([this] { return leased_.empty() && calls_ == 0; });
  }

 private:
  using Key = std::pair<std::string, std::uint64_t>;  // partition and offset
  struct Job {
    std::string partition;
    std::shared_ptr<const Record> record;
  };

  void lease_more() {
    if (loop_.ending() || leased_.size() > options_.threads) return;
    if (last_attempts_.empty()) {
      for (const std::string& partition : std::exchange(idle_partitions_, {})) {
        lease(partition, {.max_records = options_.threads, .wait = loop_.server_wait(), .busy = true});
      }
    } else if (leased_.empty() && calls_ == 0) {
      const auto& [partition, is_next] = *last_attempts_.begin();
      lease(partition, {.busy = !is_next});
    }
  }

  void lease(const std::string& partition, LeaseOptions bounds) {
    const bool alone = !bounds.busy;
    bounds.visible = options_.visible;
    bounds.busy = bounds.busy && server_knows_busy_;
    ++calls_;
    loop_.call([this, partition, bounds] { return client_.lease(partition, options_.group, bounds); },
               [this, partition, alone](Result<Records> records) {
                 --calls_;
                 if (!records) return on_refused(partition, records.error());
                 on_leased(partition, alone, std::move(*records));
               });
  }

  void on_leased(const std::string& partition, bool alone, Records records) {
    const auto pause = records.empty() ? loop_.idle_pause() : std::chrono::milliseconds(0);
    hand_out(partition, std::make_shared<const Records>(std::move(records)));
    if (alone) {
      last_attempts_[partition] = false;
      return lease_more();
    }
    last_attempts_.erase(partition);
    loop_.post([this, partition] { lease_again(partition); }, pause);
    lease_more();
  }

  void on_refused(const std::string& partition, const Error& error) {
    if (error.kind == ErrorKind::kServer && error.text.contains("at its last attempt")) {
      last_attempts_[partition] = true;
      return lease_more();
    }
    if (error.kind != ErrorKind::kServer || !error.text.contains("'busy' is not known")) {
      return loop_.fail_unless_ending(error);
    }
    server_knows_busy_ = false;
    last_attempts_.erase(partition);
    lease_again(partition);
  }

  /// While a long job keeps this Worker from leasing a record at its last attempt, another Worker may have leased it.
  void recheck_last_attempt() {
    if (!loop_.ending() && calls_ == 0 && !last_attempts_.empty() && last_attempts_.begin()->second) {
      lease(last_attempts_.begin()->first, {.busy = true});
    }
    loop_.post([this] { recheck_last_attempt(); }, kRecheckInterval);
  }

  void lease_again(const std::string& partition) {
    idle_partitions_.push_back(partition);
    lease_more();
  }

  void hand_out(const std::string& partition, const std::shared_ptr<const Records>& records) {
    const std::scoped_lock lock(mutex_);
    for (const Record& record : *records) {
      // A new leader may lease out a record that is still being processed here.
      const bool is_new = leased_.insert_or_assign({partition, record.offset}, record.tries).second;
      if (is_new) jobs_.push_back({partition, {records, &record}});
    }
    more_jobs_.notify_all();
  }

  void work(const std::stop_token& over) {
    for (std::unique_lock lock(mutex_); more_jobs_.wait(lock, over, [this] { return !jobs_.empty(); }); lock.lock()) {
      const Job job = std::move(jobs_.front());
      jobs_.pop_front();
      lock.unlock();
      bool done = false;
      try {
        done = handle_(*job.record);
      } catch (...) {
        loop_.post([thrown = std::current_exception()] { std::rethrow_exception(thrown); });
      }
      loop_.post([this, key = Key(job.partition, job.record->offset), done] {
        if (done) return acknowledge(key);
        release(key);
      });
    }
  }

  void acknowledge(const Key& key) {
    loop_.call([this, key] { return client_.ack(key.first, options_.group, {&key.second, 1}); },
               [this, key](const Result<void>& acknowledged) {
                 if (!acknowledged) loop_.fail(acknowledged.error());
                 leased_.erase(key);
                 lease_more();
               });
  }

  /// Sends a NACK. If that fails the lease expires, with the same effect.
  void release(const Key& key) {
    const Record lease{.offset = key.second, .tries = leased_.extract(key).mapped()};
    ++calls_;
    loop_.call([this, key, lease] { return client_.nack(key.first, options_.group, lease); },
               [this](const Result<void>&) {
                 --calls_;
                 lease_more();
               });
  }

  void extend_leases() {
    for (const auto& [key, attempts] : leased_) {
      client_.extend(key.first, options_.group, {.offset = key.second, .tries = attempts}, options_.visible);
    }
    loop_.post([this] { extend_leases(); }, std::max(options_.visible / 3, std::chrono::milliseconds(10)));
  }

  Client& client_;
  const WorkerOptions& options_;
  const Worker::Handler& handle_;
  RunLoop loop_;
  std::vector<std::string> idle_partitions_;  // partitions without a LEASE in flight
  std::map<Key, std::uint32_t> leased_;       // the attempt number of each lease, until its ACK completes
  std::size_t calls_ = 0;                     // LEASEs and NACKs in flight
  // Partitions for which all other leasing pauses. True: the next record is at its last attempt. False: it may be.
  std::map<std::string, bool> last_attempts_;
  bool server_knows_busy_ = true;
  // Shared with the threads:
  std::mutex mutex_;
  std::condition_variable_any more_jobs_;
  std::deque<Job> jobs_;
};

}  // namespace

Result<void> Worker::run(const std::stop_token& stop, const Handler& handle) {
  if (options_.threads == 0 || options_.threads > kMaxThreads) {
    return invalid_request(fmt::format("threads is {}: a Worker has 1 to {}", options_.threads, kMaxThreads));
  }
  return Working(*client_, options_, stop, handle).run();
}

}  // namespace walrus::client
