// Reads and writes the files of a partition's producer snapshots; ShardStore has the contract. Loop thread only.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "storage/segment/segment_file.h"

namespace walrus::storage {

Result<std::string> read_producers_file(SegmentContext& context, PartitionId partition, std::size_t slot);
void write_producers_file(const std::shared_ptr<SegmentContext>& context, PartitionId partition, std::size_t slot,
                          SharedBytes bytes, io::Done done);
Status remove_producers_file(SegmentContext& context, PartitionId partition, std::size_t slot);

}  // namespace walrus::storage
