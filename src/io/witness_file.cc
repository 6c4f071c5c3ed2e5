#include "io/witness_file.h"

#include <algorithm>
#include <array>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/crc32c.h"

namespace walrus::io {
namespace {

constexpr std::uint32_t kWitnessMagic = 0x54495757;  // "WWIT"

struct alignas(WitnessFile::kBlockBytes) WitnessBlock {
  std::array<char, WitnessFile::kBlockBytes> bytes{};

  std::string_view view() const { return {bytes.data(), bytes.size()}; }
};

std::shared_ptr<WitnessBlock> make_block(std::uint64_t number, std::string_view content) {
  WALRUS_ASSERT(content.size() <= WitnessFile::kMaxContentBytes);
  auto block = std::make_shared<WitnessBlock>();
  char* const at = block->bytes.data();
  store_little<std::uint32_t>(at, kWitnessMagic);
  store_little<std::uint64_t>(at + 8, number);
  store_little<std::uint32_t>(at + 16, static_cast<std::uint32_t>(content.size()));
  std::ranges::copy(content, at + WitnessFile::kHeaderBytes);
  store_little<std::uint32_t>(at + 4, crc32c(block->view().substr(8, WitnessFile::kHeaderBytes - 8 + content.size())));
  return block;
}

std::optional<std::string_view> content_of_block(std::string_view block) {
  if (block.size() < WitnessFile::kHeaderBytes || load_little<std::uint32_t>(block.data()) != kWitnessMagic) return {};
  const std::size_t size = load_little<std::uint32_t>(block.data() + 16);
  if (size > block.size() - WitnessFile::kHeaderBytes) return {};
  const std::uint32_t crc = crc32c(block.substr(8, WitnessFile::kHeaderBytes - 8 + size));
  if (crc != load_little<std::uint32_t>(block.data() + 4)) return {};
  return block.substr(WitnessFile::kHeaderBytes, size);
}

std::uint64_t position_of_block(std::uint64_t number) { return number % 2 * WitnessFile::kBlockBytes; }

}  // namespace

Result<WitnessFile::Newest> WitnessFile::read_newest() const {
  WALRUS_ASSIGN(const auto file, disk_.open(path_, {}, nullptr));
  WALRUS_ASSIGN(const std::uint64_t size, file->size());
  std::optional<Newest> newest;
  std::string block(kBlockBytes, '\0');
  for (const std::uint64_t position : {std::size_t{0}, kBlockBytes}) {
    const std::size_t read = file->read(position, block.data(), block.size()).value_or(0);
    const auto content = content_of_block(std::string_view(block).substr(0, read));
    const auto number = load_little<std::uint64_t>(block.data() + 8);
    if (!content || position_of_block(number) != position || (newest && newest->number > number)) continue;
    newest = Newest{.number = number, .content = std::string(*content), .has_both_blocks = size == 2 * kBlockBytes};
  }
  if (!newest) return fail(ErrorCode::kCorrupt, path_ + ": neither of its two blocks is whole");
  return *std::move(newest);
}

Result<std::optional<std::string>> WitnessFile::read() const {
  auto newest = read_newest();
  if (newest) return std::move(newest->content);
  if (newest.error().code == ErrorCode::kNotFound) return std::nullopt;
  return fail(newest.error());
}

Status WitnessFile::open(std::string_view content) {
  const auto newest = read_newest();
  const bool is_missing = !newest && newest.error().code == ErrorCode::kNotFound;
  if (!newest && !is_missing && newest.error().code != ErrorCode::kCorrupt) return fail(newest.error());
  if (newest && newest->has_both_blocks) {
    number_ = newest->number;
  } else {
    // Removed first: on a full disk, it is better to have no witness than an outdated one.
    if (!is_missing) WALRUS_TRY(disk_.remove(path_));
    WALRUS_TRY(disk_.make_durable_directories(path_.substr(0, path_.rfind('/'))));
    WALRUS_TRY(disk_.replace_file(path_, std::string(make_block(0, content)->view()) + std::string(kBlockBytes, '\0')));
    number_ = 0;
  }
  WALRUS_ASSIGN(file_, disk_.open(path_, {.mode = OpenOptions::Mode::kReadWrite, .direct_sync = true}, loop_));
  return {};
}

Status WitnessFile::write(std::string_view content) {
  if (!file_) WALRUS_TRY(open(content));
  const Status written = file_->write(position_of_block(number_ + 1), make_block(number_ + 1, content)->view());
  if (!written) {
    close();
    return written;
  }
  ++number_;
  return {};
}

void WitnessFile::async_write(std::string_view content, Done done) {
  const auto block = make_block(number_ + 1, content);
  auto on_written = guard_.wrap([this, done = std::move(done)](Status written) mutable {
    if (written) ++number_;  // else the next write goes to the same block
    done(std::move(written));
  });
  file_->async_write(position_of_block(number_ + 1), block->view(),
                     [file = file_, block, on_written = std::move(on_written)](Status written) mutable {
                       on_written(std::move(written));
                     });
}

void WitnessFile::close() {
  file_.reset();
  guard_.drop_all();
}

}  // namespace walrus::io
