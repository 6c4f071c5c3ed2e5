#include "storage/segment/read_buffers.h"

#include <utility>

namespace walrus::storage {

bool ReadBuffers::try_reserve(io::DiskClass disk_class, std::size_t bytes) {
  const bool is_of_consumer = disk_class == io::DiskClass::kReads;
  if (is_of_consumer && !(waiting_.empty() && fits(bytes))) return false;
  (is_of_consumer ? consumer_bytes_ : background_bytes_) += bytes;
  return true;
}

void ReadBuffers::release(io::DiskClass disk_class, std::size_t bytes) {
  (disk_class == io::DiskClass::kReads ? consumer_bytes_ : background_bytes_) -= bytes;
  while (!waiting_.empty() && fits(waiting_.front().bytes)) {
    Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    consumer_bytes_ += next.bytes;
    next.begin();
  }
}

}  // namespace walrus::storage
