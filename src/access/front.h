// What the client connections of one loop ask about users and rights. Loop thread only.
#pragma once

#include "access/gate.h"
#include "access/login.h"

namespace walrus::access {

struct Front {
  Gate gate;
  LoginDesk desk;

  Front(io::Loop& loop, metadata::MetadataClient& metadata, security::PasswordChecker& passwords,
        LoginCounters& counters, const AtStart& start = {})
      : gate(metadata, start), desk{.loop = loop, .gate = gate, .passwords = passwords, .counters = counters} {}
  Front(const Front&) = delete;
  Front& operator=(const Front&) = delete;
};

}  // namespace walrus::access
