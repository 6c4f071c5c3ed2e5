// A bucket that is a directory: each object is a file, which is written, synced and then renamed. The directory itself
// is never created, so a wrong path is an error. A write that was interrupted leaves "<key>.new", which listings show.
#pragma once

#include <string>

#include "io/posix_disk.h"
#include "object_store/bucket.h"

namespace walrus::object_store {

class DirectoryBackend : public Backend {
 public:
  explicit DirectoryBackend(const std::string& root) : root_(root + "/") {}
  Result<Response> execute(const Request& request) override;

 private:
  Result<SharedBytes> get(const Request& request);
  Status put(const std::string& key, std::string_view body);
  Status remove(const std::string& key);
  Status list(const std::string& prefix, const Request& request, Response& page);

  const std::string root_;
  io::PosixDisk disk_{{.use_io_uring = false}};
};

}  // namespace walrus::object_store
