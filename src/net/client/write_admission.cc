#include "net/client/write_admission.h"

#include <fmt/core.h>

#include "net/client/client_session.h"

namespace walrus::net {

void WriteAdmission::on_turn() { session_.shared_from_this()->resume_input(); }

bool WriteAdmission::was_delayed() { return session_.protocol().was_delayed(); }

std::string WriteAdmission::name() const {
  const ConnectionInfo info = session_.describe();
  std::string name = info.address;
  if (!info.client_id.empty()) name = fmt::format("client.id {} at {}", info.client_id, name);
  if (!info.user.empty()) name = fmt::format("user {} ({})", info.user, name);
  return name;
}

}  // namespace walrus::net
