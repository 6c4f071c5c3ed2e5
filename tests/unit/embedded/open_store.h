// Stores for tests, with small segments, so that few records fill several of them.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "tests/harness/temp_dir.h"
#include "walrus/store.h"

namespace walrus::test {

inline store::Options small_options(const TempDir& directory) {
  store::Options options;
  options.directory = (directory / "data").string();
  options.segment_bytes = 64 << 10;
  return options;
}

/// Opens the store, or fails the test.
inline store::Store open_store(const store::Options& options) {
  auto opened = store::Store::open(options);
  if (!opened) throw std::runtime_error(opened.error().message());
  return *std::move(opened);
}

/// A store on a copy of another one's files, as they would be found if its program were killed now.
inline store::Store open_replica(store::Options options, const TempDir& to) {
  const std::string copy = (to / "copy").string();
  std::filesystem::copy(options.directory, copy, std::filesystem::copy_options::recursive);
  options.directory = copy;
  return open_store(options);
}

inline store::Topic topic_of(store::Store& store, std::string_view name) {
  auto topic = store.topic(name);
  if (!topic) throw std::runtime_error(topic.error().message());
  return *std::move(topic);
}

/// All records' values from `offset` to the end, which must have dense offsets.
inline std::vector<std::string> values_from(const store::Topic& topic, std::uint64_t offset) {
  std::vector<std::string> values;
  auto reader = topic.reader(offset, 32 << 10);
  while (true) {
    const auto records = reader.next();
    if (!records) throw std::runtime_error(records.error().message());
    if (records->empty()) return values;
    for (const store::RecordView& record : *records) {
      EXPECT_EQ(record.offset, offset + values.size());
      values.emplace_back(record.value);
    }
  }
}

/// The text of an error, or "ok".
template <class T>
std::string outcome(const store::Result<T>& result) {
  return result ? "ok" : result.error().message();
}

}  // namespace walrus::test
