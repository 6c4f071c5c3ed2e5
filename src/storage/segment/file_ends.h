// What the first bytes of a segment's file and the last bytes of its index tell. Blocking; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "io/file.h"
#include "storage/segment/segment_index.h"

namespace walrus::storage {

/// The timestamp of the first record. kCorrupt unless the file begins with a batch at `base`.
Result<std::int64_t> read_first_timestamp(io::File& data_file, const std::string& path, Offset base);

/// Whether the file begins with a batch at another offset than `base`, and the second batch confirms that offset
/// or there is none.
bool begins_with_another_offset(io::File& data_file, Offset base);

/// The base of the segment file at `path`, for tools that lack the metadata. No CRC covers the offset of a batch. So
/// unless the second batch confirms it, the header of the file's index decides, if that is intact, or else the
/// second batch, if the third confirms it.
Result<Offset> read_base(io::Disk& disk, io::File& data_file, const std::string& path);

/// The footer of the index file, if it fits a segment file of `data_size`. Then nothing else has to be read. `index` is
/// an empty index of the segment.
Result<std::optional<IndexFooter>> read_footer(io::Disk& disk, const std::string& path, SegmentIndex index,
                                               std::uint64_t data_size);

}  // namespace walrus::storage
