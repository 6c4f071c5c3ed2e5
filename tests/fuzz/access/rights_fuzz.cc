// What GRANT and SETUSER say after the user.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "admin/user_admin.h"
#include "base/assert.h"
#include "metadata/state/access_changes.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)admin::parse_user_change("alice", text);
  const auto rights = admin::parse_rights("alice", text);
  if (!rights) return 0;
  for (const metadata::AccessRight& right : *rights) {
    metadata::Right message;
    metadata::write_right(right, message);
    const auto read = metadata::read_right(message);
    if (read) WALRUS_ASSERT(*read == right);
  }
  return 0;
}
