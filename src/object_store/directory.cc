#include "object_store/directory.h"

#include <algorithm>
#include <filesystem>

namespace walrus::object_store {
namespace {

std::string parent_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

}  // namespace

Result<Response> DirectoryBackend::execute(const Request& request) {
  if (std::error_code error; !std::filesystem::is_directory(root_, error)) {
    return fail(ErrorCode::kIo, root_ + " is not a directory: create or mount it");
  }
  Response response;
  switch (request.kind) {
    case Request::Kind::kGet: {
      WALRUS_ASSIGN(response.body, get(request));
      break;
    }
    case Request::Kind::kPut:
      // Tried twice: a removal may delete the empty folder before the file is written into it.
      if (!put(request.key, request.body.view())) WALRUS_TRY(put(request.key, request.body.view()));
      break;
    case Request::Kind::kRemove:
      WALRUS_TRY(remove(request.key));
      break;
    case Request::Kind::kList:
      WALRUS_TRY(list(request.key, request, response));
      break;
  }
  return response;
}

Result<SharedBytes> DirectoryBackend::get(const Request& request) {
  WALRUS_ASSIGN(const auto file, disk_.open(root_ + request.key, {}, nullptr));
  WALRUS_ASSIGN(const std::uint64_t whole, file->size());
  const std::size_t size = request.size != 0 ? request.size : whole;
  if (size > kMaxObjectBytes) return fail(ErrorCode::kCorrupt, request.key + " is too large");
  std::string bytes(size, '\0');
  if (request.uncached) file->drop_cached(0, whole);
  WALRUS_ASSIGN(const std::size_t read, file->read(request.position, bytes.data(), size));
  if (read != size) return fail(ErrorCode::kCorrupt, request.key + " is too short");
  return SharedBytes(std::move(bytes));
}

Status DirectoryBackend::put(const std::string& key, std::string_view body) {
  WALRUS_TRY(disk_.make_durable_directories(parent_of(root_ + key)));
  if (key.contains('/')) io::close_to_other_users(root_ + key.substr(0, key.find('/')));
  Status written = disk_.replace_file(root_ + key, body);
  if (!written) (void)disk_.remove(root_ + key + ".new");  // or it would keep the last space of a full bucket
  return written;
}

Status DirectoryBackend::remove(const std::string& key) {
  if (const Status removed = disk_.remove(root_ + key); !removed) {
    return removed.error().code == ErrorCode::kNotFound ? Status() : removed;
  }
  std::string folder = parent_of(root_ + key);
  while (folder.size() > root_.size() && disk_.remove(folder)) folder = parent_of(folder);  // only if it is empty
  const Status synced = disk_.sync_directory(folder);
  return synced || synced.error().code == ErrorCode::kNotFound ? Status() : synced;
}

Status DirectoryBackend::list(const std::string& prefix, const Request& request, Response& page) {
  const std::string& after = request.after;
  std::error_code error;
  std::vector<std::string> keys;
  for (std::filesystem::directory_iterator at(root_ + prefix, error), end; !error && at != end; at.increment(error)) {
    std::error_code vanished;
    const bool folder = at->is_directory(vanished) && !at->is_symlink(vanished);
    std::string key = prefix + at->path().filename().string() + (folder ? "/" : "");
    if (key > after || (folder && after.starts_with(key))) keys.push_back(std::move(key));
  }
  if (error && error != std::errc::no_such_file_or_directory) {
    return fail(ErrorCode::kIo, root_ + prefix + ": " + error.message());
  }
  std::ranges::sort(keys);
  for (const std::string& key : keys) {
    if (page.keys.size() == kKeysPerPage) {
      page.next = page.keys.back();
      break;
    }
    if (key.ends_with('/') && !request.shallow) {
      WALRUS_TRY(list(key, request, page));
    } else {
      page.keys.push_back(key);
      const std::uintmax_t size = std::filesystem::file_size(root_ + key, error);
      if (!error) page.sizes[key] = size;
    }
  }
  return {};
}

}  // namespace walrus::object_store
