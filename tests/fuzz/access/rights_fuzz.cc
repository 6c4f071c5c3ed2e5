// The arguments of GRANT and SETUSER that follow the user name.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/assert.h"
#include "metadata/state/access/access_changes.h"
#include "text/admin/requests.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)text::parse_user_change("alice", text);
  const auto acls = text::parse_acls("alice", text);
  if (!acls) return 0;
  for (const metadata::Acl& acl : *acls) {
    metadata::Right message;
    metadata::write_acl(acl, message);
    const auto read = metadata::read_acl(message);
    if (read) WALRUS_ASSERT(*read == acl);
  }
  return 0;
}
