#include "raft/log_writer.h"

#include <string_view>

#include "base/code_probe.h"
#include "base/log.h"

namespace walrus::raft {
namespace {

namespace format = log_format;

constexpr std::string_view kUnfinishedLog = "log.new";

}  // namespace

Result<LogFiles> LogWriter::open() {
  WALRUS_ASSIGN(LogFiles log, read_log_files(*disk_, options_.directory));
  if (options_.synced) WALRUS_TRY(check_log_end(log, options_.directory, *options_.synced, options_.file_bytes));
  WALRUS_TRY(log.files.empty() ? start_file(1, true) : go_on_with(log));
  return log;
}

Status LogWriter::go_on_with(const LogFiles& log) {
  files_ = log.files;
  next_index_ = log.first_index + log.entries.size();
  const std::string path = path_of(log.header.sequence);
  WALRUS_ASSIGN(file_, disk_->open(path, {.mode = io::OpenOptions::Mode::kReadWrite}, nullptr));
  // After a failed sync the page cache may hold what the disk does not, and the next sync reports success all the same.
  // So the content is written once more: only then does it count as stored.
  WALRUS_TRY(file_->write(0, log.bytes));
  WALRUS_TRY(file_->sync());
  if (log.torn) {
    code_probe<"a torn append is cut off the Raft log">();
    log::warn("raft log: {}: an append that was not finished is cut off at {}", path, log.bytes.size());
    return start_file(next_index_, false);
  }
  if (options_.synced && log.size < options_.file_bytes) return start_file(next_index_, false);
  header_ = log.header;
  appends_ = log.appends;
  end_ = log.bytes.size();
  return {};
}

Status LogWriter::append(std::uint64_t first, std::span<const Entry> entries) {
  if (poisoned_) return fail(ErrorCode::kPoisoned, options_.directory);
  if (auto status = append_to_file(first, entries); !status) return poison(status.error());
  return {};
}

Status LogWriter::append_to_file(std::uint64_t first, std::span<const Entry> entries) {
  if (first < next_index_) WALRUS_TRY(start_file(first, false));
  std::string bytes = format::encode_append(header_, appends_ + 1, first, entries);
  if (end_ + bytes.size() > options_.file_bytes && appends_ > 0) {
    WALRUS_TRY(start_file(first, false));
    bytes = format::encode_append(header_, appends_ + 1, first, entries);
  }
  WALRUS_TRY(file_->write(end_, bytes));
  WALRUS_TRY(file_->sync());
  end_ += bytes.size();
  ++appends_;
  next_index_ = first + entries.size();
  return {};
}

Status LogWriter::remove_prefix(std::uint64_t keep_from) {
  if (poisoned_) return fail(ErrorCode::kPoisoned, options_.directory);
  while (files_.size() > 1 && end_of_log_file(files_, 0) <= keep_from) {
    const Status removed = disk_->remove(path_of(files_.front().sequence));
    if (!removed && removed.error().code != ErrorCode::kNotFound) return removed;
    files_.erase(files_.begin());
    WALRUS_TRY(disk_->sync_directory(options_.directory));  // one by one: a crash must not leave a gap
  }
  return {};
}

Status LogWriter::replace(std::uint64_t first, std::span<const Entry> entries) {
  if (poisoned_) return fail(ErrorCode::kPoisoned, options_.directory);
  const std::string path = path_of(header_.sequence + 1);
  if (auto status = start_file(first, true, entries); !status) {
    if (disk_->exists(path).value_or(true)) return poison(status.error());
    (void)disk_->remove(options_.directory + "/" + std::string(kUnfinishedLog));
    return status;
  }
  return remove_prefix(first);
}

/// Continues the log at `first_index` in a new file. The rename is the commit point.
Status LogWriter::start_file(std::uint64_t first_index, bool restarts, std::span<const Entry> entries) {
  const std::uint64_t sequence = files_.empty() ? 1 : files_.back().sequence + 1;
  const format::FileHeader header{.sequence = sequence,
                                  .first_index = first_index,
                                  .salt = static_cast<std::uint32_t>(options_.salt ^ (sequence * 0x9e3779b9u)),
                                  .restarts = restarts};
  const std::string unfinished = options_.directory + "/" + std::string(kUnfinishedLog);
  WALRUS_ASSIGN(auto file, disk_->open(unfinished, {.mode = io::OpenOptions::Mode::kCreate}, nullptr));
  WALRUS_TRY(file->truncate(0));
  WALRUS_TRY(file->prewrite(options_.file_bytes));
  const std::string bytes = format::encode_header(header) + format::encode_append(header, 1, first_index, entries);
  WALRUS_TRY(file->write(0, bytes));
  WALRUS_TRY(file->sync());
  WALRUS_TRY(disk_->rename(unfinished, path_of(sequence)));
  WALRUS_TRY(disk_->sync_directory(options_.directory));
  file_ = std::move(file);
  header_ = header;
  appends_ = entries.empty() ? 0 : 1;
  end_ = bytes.size();
  next_index_ = first_index + entries.size();
  files_.push_back({sequence, first_index});
  return {};
}

Status LogWriter::poison(Error error) {
  poisoned_ = true;
  file_.reset();
  return fail(std::move(error));
}

}  // namespace walrus::raft
