#include "raft/log_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <string_view>
#include <utility>

#include "io/stored_file.h"

namespace walrus::raft {
namespace {

constexpr std::string_view kLogPrefix = "log-";

struct ReadFile {
  log_format::FileHeader header;
  std::string content;
  std::string path;
};

std::unexpected<Error> located(const Error& error, const std::string& path) {
  return fail(error.code, path + ": " + error.detail);
}

Result<ReadFile> read_log_file(io::Disk& disk, std::string path) {
  WALRUS_ASSIGN(std::string content, io::read_stored_file(disk, path));
  const auto header = log_format::decode_header(content);
  if (!header) return located(header.error(), path);
  return ReadFile{*header, std::move(content), std::move(path)};
}

/// Adds the entries of one more file, which begin at `first_index`.
Status add_entries(LogFiles& log, const std::string& path, std::uint64_t first_index, std::vector<Entry> entries) {
  const std::uint64_t next_index = log.first_index + log.entries.size();
  if (first_index != next_index) {
    return fail(ErrorCode::kCorrupt, fmt::format("{}: entries from {} on are missing", path, next_index));
  }
  for (Entry& entry : entries) {
    if (!log.entries.empty() && entry.term < log.entries.back().term) {
      return fail(ErrorCode::kCorrupt,
                  fmt::format("{}: entry {} has term {}, the one before it has term {}", path,
                              log.first_index + log.entries.size(), entry.term, log.entries.back().term));
    }
    log.entries.push_back(std::move(entry));
  }
  return {};
}

}  // namespace

std::string log_file_path(const std::string& directory, std::uint64_t sequence) {
  return fmt::format("{}/{}{:016x}", directory, kLogPrefix, sequence);
}

Status check_log_end(const LogFiles& log, const std::string& directory, LogPosition synced, std::size_t file_bytes) {
  const std::uint64_t sequence = log.files.empty() ? 0 : log.files.back().sequence;
  if (sequence < synced.sequence) {
    return fail(ErrorCode::kCorrupt, log_file_path(directory, synced.sequence) + ": the file is missing");
  }
  if (log.files.empty()) return {};
  const std::string path = log_file_path(directory, sequence);
  if (log.size < file_bytes && (log.torn || log.size < log.bytes.size() + log_format::kRecordHeaderBytes)) {
    return fail(ErrorCode::kCorrupt, fmt::format("{}: the file was cut to {} bytes", path, log.size));
  }
  if (sequence > synced.sequence || log.appends >= synced.appends) return {};
  return fail(ErrorCode::kCorrupt, fmt::format("{} at {}: the log has lost its end, after entry {}", path,
                                               log.bytes.size(), log.first_index + log.entries.size() - 1));
}

Result<std::map<std::uint64_t, Entry>> salvage_log_files(io::Disk& disk, const std::string& directory) {
  WALRUS_ASSIGN(const auto names, disk.list(directory));
  std::map<std::uint64_t, Entry> entries;
  for (const std::string& name : names) {
    if (!name.starts_with(kLogPrefix)) continue;
    const auto file = read_log_file(disk, directory + "/" + name);
    if (!file && file.error().code != ErrorCode::kCorrupt) return fail(file.error());
    if (!file) continue;
    entries.erase(entries.lower_bound(file->header.restarts ? 0 : file->header.first_index), entries.end());
    entries.merge(log_format::salvage_file(file->header, file->content).entries);
  }
  return entries;
}

bool has_intact_end(io::Disk& disk, const std::string& directory, LogPosition synced, std::size_t file_bytes) {
  std::vector<std::string> names = disk.list(directory).value_or(std::vector<std::string>());
  std::erase_if(names, [](const std::string& name) { return !name.starts_with(kLogPrefix); });
  if (names.empty()) return false;
  const auto last = read_log_file(disk, directory + "/" + names.back());
  if (!last || last->content.size() < file_bytes) return false;
  const LogPosition end{last->header.sequence, log_format::salvage_file(last->header, last->content).last_append};
  return end.appends > 0 && end >= synced;
}

Status remove_log_files(io::Disk& disk, const std::string& directory, const std::string& kept_as) {
  WALRUS_ASSIGN(const auto names, disk.list(directory));
  for (const std::string& name : names) {
    if (!name.starts_with(kLogPrefix)) continue;
    const std::string path = directory + "/" + name;
    WALRUS_TRY(kept_as.empty() ? disk.remove(path) : disk.rename(path, kept_as + name));
    WALRUS_TRY(disk.sync_directory(directory));  // one by one: a crash must not leave a gap
  }
  return {};
}

std::uint64_t end_of_log_file(const std::vector<LogFile>& files, std::size_t i) {
  std::uint64_t end = std::numeric_limits<std::uint64_t>::max();
  for (std::size_t later = i + 1; later < files.size(); ++later) end = std::min(end, files[later].first_index);
  return end;
}

Result<LogFiles> read_log_files(io::Disk& disk, const std::string& directory) {
  WALRUS_ASSIGN(const auto names, disk.list(directory));
  LogFiles log;
  std::vector<ReadFile> files;  // since the last restart
  for (const std::string& name : names) {
    if (!name.starts_with(kLogPrefix)) continue;
    WALRUS_ASSIGN(ReadFile file, read_log_file(disk, directory + "/" + name));
    const std::uint64_t sequence = file.header.sequence;
    const bool follows = log.files.empty() || sequence == log.files.back().sequence + 1;
    if (file.path != log_file_path(directory, sequence) || !follows) {
      return fail(ErrorCode::kCorrupt, fmt::format("{}: its header says file {}, which does not follow the file before",
                                                   file.path, sequence));
    }
    if (file.header.restarts) {
      for (LogFile& before : log.files) before.first_index = 0;
      files.clear();
    }
    log.files.push_back({.sequence = sequence, .first_index = file.header.first_index});
    files.push_back(std::move(file));
  }
  if (files.empty()) return log;

  const std::size_t obsolete_files = log.files.size() - files.size();
  bool any = false;
  for (std::size_t i = 0; i < files.size(); ++i) {
    const log_format::FileHeader& header = files[i].header;
    const bool last = i + 1 == files.size();
    const std::uint64_t end_index = end_of_log_file(log.files, obsolete_files + i);
    if (!last && header.first_index >= end_index) continue;  // later files have all of it
    auto content = last ? log_format::read_last_file(header, files[i].content)
                        : log_format::read_full_file(header, files[i].content, end_index);
    if (!content) return located(content.error(), files[i].path);
    if (!std::exchange(any, true)) log.first_index = header.first_index;
    WALRUS_TRY(add_entries(log, files[i].path, header.first_index, std::move(content->entries)));
    if (!last) continue;
    log.header = header;
    log.appends = content->appends;
    log.torn = content->torn;
    log.size = files[i].content.size();
    log.bytes = std::move(files[i].content);
    log.bytes.resize(content->end);
  }
  return log;
}

}  // namespace walrus::raft
