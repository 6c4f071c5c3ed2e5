// Compares the user of an ACL with the subject of a certificate, which is written as RFC 2253 says:
// "CN=alice,CN=Users,O=Shop\, Inc.". It may begin with an alternative name (security/owner.h). Safe with any text.
// Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace walrus::metadata {

/// People also write a blank after each comma of a subject, as keytool prints it.
bool same_subject(std::string_view written, std::string_view subject);

/// Whether `written` has the subject's attributes, in any order and in any of the ways in which openssl and keytool
/// print them. Attributes for which RFC 2253 has no keyword are compared by value alone, so this is only for a DENY.
bool same_attributes(std::string_view written, std::string_view subject);

/// Whether `name` is one of the subject's common names or user ids, or its alternative name.
bool has_name(std::string_view subject, std::string_view name);

/// The name by which an ALLOW may call the certificate besides its subject: its most specific common name, or its
/// alternative name. Empty if another attribute says whose it is, or if the name means something else in an ACL.
std::string short_name_of(std::string_view subject);

/// The subject as the certificate has it, and as Kafka writes it.
std::string_view without_alternative_name(std::string_view subject);

/// The length of Kafka's "User:" at the beginning of `name`, in any case of its letters; 0 if it is not there.
std::size_t user_type_length(std::string_view name);

}  // namespace walrus::metadata
