// Reads a range of a file that was opened with io::OpenOptions::direct, which takes only whole blocks. Loop thread
// only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "base/bytes.h"
#include "io/disk_queue.h"
#include "io/file.h"

namespace walrus::storage {

/// `done` gets fewer than `size` bytes only at the end of the file. The file stays open until then.
void read_direct(io::DiskQueue& queue, io::DiskClass disk_class, std::shared_ptr<io::File> file, std::uint64_t position,
                 std::size_t size, std::move_only_function<void(Result<SharedBytes>)> done);

}  // namespace walrus::storage
