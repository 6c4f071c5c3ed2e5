// Power cuts for the embedded store. A scripted program (PowerCutScript) runs on a real disk whose changes are
// recorded, and reopens the store now and then. Afterwards, for many of these changes and each crash model, a store is
// opened on an image of what a power cut just before the change could have left.
//
// What must hold for every image:
// - The store opens without damage, and opening it again finds the same.
// - Every record acknowledged before the cut is there, with its offset and bytes. For topics with a weaker Fsync: every
//   record acknowledged before a call of sync() that has returned.
// - Every record that is there was appended by the program. Records are in order, offsets dense, batches whole.
// - Topics, trims and cursors are between the last acknowledged change and the last requested one.
// - Every topic takes appends.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace walrus::test {

struct PowerCutOptions {
  std::uint64_t seed = 1;
  std::size_t steps = 100;               ///< steps of each of the two threads; half as many after each reopening
  std::uint64_t every = 1;               ///< check each nth change only
  std::uint64_t nested_every = 0;        ///< for each nth image, also cut at each change of its opening; 0: never
  bool planted_ack_before_sync = false;  ///< see RecordingDisk::acknowledge_early()
};

struct PowerCutResult {
  std::uint64_t changes = 0;
  std::uint64_t points = 0;             ///< changes that were checked
  std::uint64_t images = 0;             ///< power cuts tried, including those during an opening
  std::uint64_t nested = 0;             ///< power cuts during an opening
  std::vector<std::string> errors;      ///< errors of the program
  std::vector<std::string> violations;  ///< at most a few
};

PowerCutResult enumerate_power_cuts(const PowerCutOptions& options);

}  // namespace walrus::test
