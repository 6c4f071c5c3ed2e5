// store_program DIRECTORY stopped|killed|check: fills an embedded store and closes it or dies, or finds all of that.
// It is written against the headers of the first release, and stays as it is.
#include <csignal>
#include <cstdio>
#include <string>

#include "walrus/store.h"

namespace {

constexpr std::uint64_t kRecords = 250;
constexpr std::uint64_t kStart = 30;

bool fill(walrus::store::Topic& topic) {
  for (std::uint64_t i = 0; i < kRecords; ++i) {
    if (!topic.append({std::to_string(i), "key", static_cast<std::int64_t>(i)})) return false;
  }
  return topic.trim(kStart) && topic.cursor("billing")->seek(120) && topic.set_retention({.records = 9999});
}

bool check(walrus::store::Topic& topic) {
  for (std::uint64_t next = kStart; next < kRecords;) {
    const auto records = topic.read(next, 1000);
    if (!records || records->empty()) return false;
    for (const auto& [offset, time, key, value] : *records) {
      if (offset != next++ || time != static_cast<std::int64_t>(offset) || key != "key" ||
          value != std::to_string(offset))
        return false;
    }
  }
  return topic.stats()->start == kStart && topic.cursor("billing")->position() == 120 &&
         topic.retention()->records == 9999 && topic.append("more") == kRecords;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) return 2;
  const std::string mode = argv[2];
  auto store = walrus::store::Store::open({.directory = argv[1], .segment_records = 100});
  if (!store) std::fputs(store.error().message().c_str(), stderr);
  if (!store || !store->damage().empty()) return 1;
  auto topic = store->topic("orders");
  if (!topic || !(mode == "check" ? check(*topic) : fill(*topic))) return 1;
  if (mode == "killed") std::raise(SIGKILL);
  return store->close() ? 0 : 1;
}
