// Compares the user of an ACL with the subject of a certificate, which is written as RFC 2253 says:
// "CN=alice,CN=Users,O=Shop\, Inc.". Safe with any text. Pure.
#pragma once

#include <string_view>

namespace walrus::metadata {

/// People also write a blank after each comma of a subject, as keytool prints it.
bool same_subject(std::string_view written, std::string_view subject);

/// Whether `written` has the subject's attributes, in any order and in any of the ways in which openssl and keytool
/// print them. Attributes for which RFC 2253 has no keyword are compared by value alone, so this is only for a DENY.
bool same_attributes(std::string_view written, std::string_view subject);

/// Whether `name` is one of the subject's common names.
bool has_common_name(std::string_view subject, std::string_view name);

}  // namespace walrus::metadata
