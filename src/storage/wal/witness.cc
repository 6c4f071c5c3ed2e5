#include "storage/wal/witness.h"

#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "io/witness_file.h"
#include "storage/layout.h"

namespace walrus::storage::wal {
namespace {

constexpr std::uint32_t kWitnessUnsynced = 1;
constexpr std::uint32_t kWitnessNodePromises = 2;
constexpr std::uint32_t kWitnessShardPromises = 4;
constexpr std::uint32_t kWitnessLostRecords = 8;
constexpr unsigned kWrittenAtShift = 8;  // the upper bits of the flags
constexpr std::uint64_t kWrittenAtRange = std::uint64_t{1} << (32 - kWrittenAtShift);
constexpr std::size_t kWitnessHeadBytes = 40;
constexpr std::size_t kWitnessFileBytes = 24;
static_assert(kWitnessHeadBytes + Witness::kMaxFiles * kWitnessFileBytes <= io::WitnessFile::kMaxContentBytes);

}  // namespace

bool PromiseFiles::is_newer_than(std::uint64_t written_at) const {
  const std::uint64_t ahead = (shard_written_at - written_at) % kWrittenAtRange;
  return shard_written_at != 0 && ahead > 0 && ahead < kWrittenAtRange / 2;
}

std::string encode_witness(const Witness& witness) {
  auto flags = static_cast<std::uint32_t>(witness.promises.shard_written_at << kWrittenAtShift);
  if (witness.checkpoint.unsynced) flags |= kWitnessUnsynced;
  if (witness.promises.node_crc) flags |= kWitnessNodePromises;
  if (witness.promises.has_shard_file) flags |= kWitnessShardPromises;
  if (witness.promises.has_lost_records) flags |= kWitnessLostRecords;
  std::string bytes;
  append_little<std::uint32_t>(bytes, flags);
  append_little<std::uint32_t>(bytes, witness.promises.node_crc.value_or(0));
  append_little<std::uint64_t>(bytes, witness.checkpoint.log_id);
  append_little<std::uint64_t>(bytes, witness.checkpoint.first_file);
  append_little<std::uint64_t>(bytes, witness.checkpoint.first_group);
  append_little<std::uint64_t>(bytes, witness.durable_group);
  for (const Witness::File& file : witness.files) {
    append_little<std::uint64_t>(bytes, file.slot);
    append_little<std::uint64_t>(bytes, file.number);
    append_little<std::uint64_t>(bytes, file.bytes);
  }
  return bytes;
}

Result<Witness> decode_witness(std::string_view bytes) {
  if (bytes.size() < kWitnessHeadBytes || (bytes.size() - kWitnessHeadBytes) % kWitnessFileBytes != 0) {
    return fail(ErrorCode::kCorrupt, "not the witness of a shard");
  }
  const auto number_at = [bytes](std::size_t at) { return load_little<std::uint64_t>(bytes.data() + at); };
  const auto flags = load_little<std::uint32_t>(bytes.data());
  Witness witness{.checkpoint = {.log_id = number_at(8),
                                 .first_file = number_at(16),
                                 .first_group = number_at(24),
                                 .unsynced = (flags & kWitnessUnsynced) != 0},
                  .durable_group = number_at(32)};
  if ((flags & kWitnessNodePromises) != 0) witness.promises.node_crc = load_little<std::uint32_t>(bytes.data() + 4);
  witness.promises.has_shard_file = (flags & kWitnessShardPromises) != 0;
  witness.promises.has_lost_records = (flags & kWitnessLostRecords) != 0;
  witness.promises.shard_written_at = flags >> kWrittenAtShift;
  for (std::size_t at = kWitnessHeadBytes; at < bytes.size(); at += kWitnessFileBytes) {
    witness.files.push_back({.slot = number_at(at), .number = number_at(at + 8), .bytes = number_at(at + 16)});
  }
  return witness;
}

Result<std::optional<Witness>> read_witness(io::Disk& disk, const std::string& node, std::uint64_t shard) {
  const io::WitnessFile file(disk, layout::shard_witness(node, shard));
  WALRUS_ASSIGN(const auto bytes, file.read());
  if (!bytes) return std::nullopt;
  auto witness = decode_witness(*bytes);
  if (!witness) return fail(ErrorCode::kCorrupt, file.path() + ": " + witness.error().detail);
  return *std::move(witness);
}

Status write_witness(io::Disk& disk, const std::string& node, std::uint64_t shard, const Witness& witness) {
  io::WitnessFile file(disk, layout::shard_witness(node, shard));
  const Status written = file.write(encode_witness(witness));
  if (written) return {};
  log::warn("{}; the witness is removed", written.error().message());
  const Status removed = disk.remove(file.path());
  if (!removed) return removed.error().code == ErrorCode::kNotFound ? Status() : removed;
  return disk.sync_directory(layout::witness_directory(node));
}

}  // namespace walrus::storage::wal
