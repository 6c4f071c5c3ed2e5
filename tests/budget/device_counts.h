// What a load costs a cloud volume in bytes and operations: a shard's store on a simulated gp3 volume
// (tests/fakes/sim_volume.h), in virtual time. So the counts are the same in every run.
#pragma once

#include <string>

namespace walrus::budget {

/// Prints each load's counts beside those that the file at `budget_path` allows, or with `update` writes that file.
/// Returns false if a count is above its budget. Throws std::runtime_error when a load does not do what it should.
bool compare_device_counts(const std::string& budget_path, bool update);

}  // namespace walrus::budget
