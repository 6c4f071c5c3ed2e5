// Gathers the tails of a shard's open segments, with their indexes, in one object (docs/internals/adr/0046). So a
// checkpoint costs a request for each few megabytes, and not three for each partition. Loop thread only.
#pragma once

#include <string>
#include <vector>

#include "backup/format/upload_index.h"
#include "backup/service/context.h"

namespace walrus::backup {

/// An upload of which nothing is written yet. Its last block is `bytes`; the others are in the bucket.
struct Tail {
  metadata::Upload upload;
  std::vector<Block> blocks;
  std::string bytes;
  std::string producers = {};  ///< the snapshot that follows the index
};

class SharedObject {
 public:
  bool empty() const { return uploads_.uploads().empty(); }
  bool full() const;
  const auto& uploads() const { return uploads_.uploads(); }

  /// Gives the index of the upload.
  std::string add(Tail tail);
  /// Writes the object, and proposes its uploads. The metadata may refuse individual uploads.
  io::Flow<Status> write(const Context& context);

 private:
  std::string bytes_{kSharedMagic};
  metadata::ChangeBackup::SharedUploads uploads_;
};

}  // namespace walrus::backup
