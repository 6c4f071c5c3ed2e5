#include "io/file.h"

#include <ranges>
#include <utility>

namespace walrus::io {
namespace {

std::string without_trailing_slashes(std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return path;
}

/// `path` has no trailing slashes. The root is its own parent.
std::string parent_of(const std::string& path) {
  const auto slash = path.rfind('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : without_trailing_slashes(path.substr(0, slash));
}

}  // namespace

Result<std::string> Disk::read_file(const std::string& path) {
  WALRUS_ASSIGN(auto file, open(path, {.mode = OpenOptions::Mode::kRead}, nullptr));
  WALRUS_ASSIGN(const std::uint64_t size, file->size());
  std::string content(size, '\0');
  WALRUS_ASSIGN(const std::size_t read, file->read(0, content.data(), content.size()));
  content.resize(read);
  return content;
}

void Disk::async_sync_directory(const std::string& path, Loop& loop, Done done) {
  loop.post([synced = sync_directory(path), done = std::move(done)]() mutable { done(std::move(synced)); });
}

std::unique_ptr<DiskWorker> Disk::make_worker(Loop& loop) {
  return make_task_worker([&loop](Task task) { loop.post(std::move(task)); });
}

Status Disk::sync_together(const std::string& /*root*/, const std::function<Changed()>& change) {
  const Changed changed = change();
  for (const std::string& path : changed.files) {
    WALRUS_ASSIGN(const auto file, open(path, {.mode = OpenOptions::Mode::kReadWrite}, nullptr));
    WALRUS_TRY(file->sync());
  }
  for (const std::string& path : changed.directories) WALRUS_TRY(sync_directory(path));
  return {};
}

Status Disk::replace_file(const std::string& path, std::string_view content) {
  const std::string temporary = path + ".new";
  {
    WALRUS_ASSIGN(auto file, open(temporary, {.mode = OpenOptions::Mode::kCreate}, nullptr));
    WALRUS_TRY(file->truncate(0));
    WALRUS_TRY(file->write(0, content));
    WALRUS_TRY(file->sync());
  }
  WALRUS_TRY(rename(temporary, path));
  return sync_directory(parent_of(path));
}

Status Disk::make_durable_directories(const std::string& path) {
  std::vector<std::string> missing;
  std::string there = without_trailing_slashes(path);
  while (true) {
    WALRUS_ASSIGN(const bool exists, this->exists(there));
    if (exists || parent_of(there) == there) break;
    missing.push_back(there);
    there = parent_of(there);
  }
  // Each directory is durable before the next is made, so only the deepest existing one may not be. Unless that is
  // `path`, it most likely predates us and its parent may be unreadable: then a failed sync is ignored.
  const Status synced = sync_directory(parent_of(there));
  if (missing.empty() && !synced) return synced;
  for (const std::string& directory : std::views::reverse(missing)) {
    WALRUS_TRY(make_directories(directory));
    WALRUS_TRY(sync_directory(parent_of(directory)));
  }
  return make_directories(path);  // fails if it is a file
}

}  // namespace walrus::io
