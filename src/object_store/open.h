// From the settings of walrusd or walrus-cli to a backend. Nothing here contacts a server.
//
// Failure: kInvalidArgument names the flag that is wrong.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "object_store/bucket.h"

namespace walrus::object_store {

struct Settings {
  std::string location;  ///< from canonical_location(); empty: no bucket
  std::string endpoint;
  std::string credentials;
  std::string region;  ///< empty: us-east-1, which servers without regions expect
  std::string ca_file;
  std::string encryption;
};

/// "s3://name[/prefix]" or an absolute path, without a slash at its end.
Result<std::string> canonical_location(std::string text);

enum class Retries : std::uint8_t {
  kFew,      ///< the caller tries again by itself
  kPatient,  ///< a failure would end hours of work
};
Result<std::unique_ptr<Backend>> open_backend(const Settings& settings, Retries retries = Retries::kFew);

}  // namespace walrus::object_store
