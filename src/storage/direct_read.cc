#include "storage/direct_read.h"

#include <algorithm>
#include <utility>

#include "storage/aligned_buffer.h"

namespace walrus::storage {

void read_direct(io::DiskQueue& queue, io::DiskClass disk_class, std::shared_ptr<io::File> file, std::uint64_t position,
                 std::size_t size, std::move_only_function<void(Result<SharedBytes>)> done) {
  const std::size_t skipped = position % limits::kDirectAlignment;
  const auto buffer = std::make_shared<AlignedBuffer>();
  buffer->reserve(skipped + size);
  io::File& source = *file;
  queue.read(disk_class, source, position - skipped, buffer->data(), buffer->capacity(),
             [file = std::move(file), buffer, skipped, size, done = std::move(done)](Result<std::size_t> read) mutable {
               if (!read) return done(fail(read.error()));
               done(SharedBytes(buffer, {buffer->data() + skipped, std::min(size, *read - std::min(*read, skipped))}));
             });
}

}  // namespace walrus::storage
