// Authentication and authorization for the client connections of one loop. Loop thread only.
#pragma once

#include "access/authorizer.h"
#include "access/login.h"

namespace walrus::access {

struct AuthContext {
  Authorizer authorizer;
  Authenticator authenticator;

  AuthContext(io::Loop& loop, metadata::MetadataClient& metadata, security::PasswordChecker& passwords,
              LoginCounters& counters, const AtStart& start = {}, IdentityProvider* provider = nullptr)
      : authorizer(metadata, start, &loop),
        authenticator{.loop = loop,
                      .authorizer = authorizer,
                      .passwords = passwords,
                      .counters = counters,
                      .provider = provider} {}
  AuthContext(const AuthContext&) = delete;
  AuthContext& operator=(const AuthContext&) = delete;
};

}  // namespace walrus::access
