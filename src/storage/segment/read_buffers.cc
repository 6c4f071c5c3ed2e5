#include "storage/segment/read_buffers.h"

#include <utility>

namespace walrus::storage {

void ReadBuffers::reserve(io::DiskClass disk_class, std::size_t bytes, io::Task begin) {
  if (disk_class != io::DiskClass::kReads) {
    background_bytes_ += bytes;
    return begin();
  }
  waiting_.push_back({bytes, std::move(begin)});
  begin_those_that_fit();
}

void ReadBuffers::release(io::DiskClass disk_class, std::size_t bytes) {
  (disk_class == io::DiskClass::kReads ? consumer_bytes_ : background_bytes_) -= bytes;
  begin_those_that_fit();
}

void ReadBuffers::begin_those_that_fit() {
  while (!waiting_.empty() && (consumer_bytes_ == 0 || consumer_bytes_ + waiting_.front().bytes <= limit_)) {
    Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    consumer_bytes_ += next.bytes;
    next.begin();
  }
}

}  // namespace walrus::storage
