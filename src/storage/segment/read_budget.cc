#include "storage/segment/read_budget.h"

#include <utility>

namespace walrus::storage {

bool ReadBudget::try_reserve(io::DiskClass disk_class, std::size_t units) {
  const bool is_of_consumer = disk_class == io::DiskClass::kReads;
  if (is_of_consumer && !(waiting_.empty() && fits(units))) return false;
  (is_of_consumer ? of_consumers_ : of_background_) += units;
  return true;
}

void ReadBudget::release(io::DiskClass disk_class, std::size_t units) {
  (disk_class == io::DiskClass::kReads ? of_consumers_ : of_background_) -= units;
  while (!waiting_.empty() && fits(waiting_.front().units)) {
    Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    of_consumers_ += next.units;
    next.begin();
  }
}

}  // namespace walrus::storage
