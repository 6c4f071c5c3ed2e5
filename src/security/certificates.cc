#include "security/certificates.h"

#include <arpa/inet.h>
#include <fmt/chrono.h>
#include <fmt/ranges.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <iterator>
#include <optional>
#include <span>

#include "base/ip_address.h"
#include "security/openssl.h"

namespace walrus::security {
namespace {

std::string text_of(const ASN1_STRING* string) {
  unsigned char* utf8 = nullptr;
  const int size = string == nullptr ? -1 : ASN1_STRING_to_UTF8(&utf8, string);
  if (size < 0) return {};
  std::string text(reinterpret_cast<const char*>(utf8), static_cast<std::size_t>(size));
  OPENSSL_free(utf8);
  return text;
}

/// The kinds of attribute that RFC 2253 has a keyword for; null for the others.
const char* keyword_of(int nid) {
  switch (nid) {
    case NID_commonName:
    case NID_localityName:
    case NID_stateOrProvinceName:
    case NID_organizationName:
    case NID_organizationalUnitName:
    case NID_countryName:
    case NID_domainComponent:
    case NID_userId:
      return OBJ_nid2sn(nid);
    case NID_streetAddress:
      return "STREET";
    default:
      return nullptr;
  }
}

std::string escaped_value(std::string_view value) {
  const std::size_t first = value.find_first_not_of(" \r");
  const std::size_t last = value.find_last_not_of(" \r");
  std::string escaped;
  for (std::size_t i = 0; i < value.size(); ++i) {
    if (i < first || i > last || value[i] == '\0' || std::string_view(R"(,=+<>#;"\)").contains(value[i])) {
      escaped += '\\';
    }
    escaped += value[i] == '\0' ? "00" : std::string(1, value[i]);
  }
  return escaped;
}

/// "CN=shop", or the number of the attribute and its value as DER: "1.2.840.113549.1.9.1=#1603614062".
std::string attribute_text(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* const kind = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* const value = X509_NAME_ENTRY_get_data(entry);
  if (const char* keyword = keyword_of(OBJ_obj2nid(kind))) {
    return fmt::format("{}={}", keyword, escaped_value(text_of(value)));
  }
  std::array<char, 128> number{};
  OBJ_obj2txt(number.data(), number.size(), kind, 1);
  unsigned char* der = nullptr;
  const auto size = static_cast<std::size_t>(std::max(i2d_ASN1_PRINTABLE(value, &der), 0));
  std::string text = fmt::format("{}=#{:02x}", number.data(), fmt::join(std::span(der, size), ""));
  OPENSSL_free(der);
  return text;
}

std::chrono::sys_seconds time_of(const ASN1_TIME* time) {
  std::tm when{};
  if (ASN1_TIME_to_tm(time, &when) != 1) return std::chrono::sys_seconds::max();
  return std::chrono::sys_seconds(std::chrono::seconds(::timegm(&when)));
}

/// Compares keys: a CA may have several certificates.
bool has_key_of(const Certificates& all, const X509* wanted) {
  const bool found = std::ranges::any_of(all, [&](const Certificate& one) {
    return EVP_PKEY_eq(X509_get0_pubkey(one.get()), X509_get0_pubkey(wanted)) == 1;
  });
  ERR_clear_error();
  return found;
}

bool has_signed(const Certificate& ca, const Certificate& certificate) {
  const bool signed_it = X509_verify(certificate.get(), X509_get0_pubkey(ca.get())) == 1;
  ERR_clear_error();
  return signed_it;
}

/// True if one of `all` is an intermediate CA below `ca`. A root stays a root even when it is cross-signed.
bool is_above_one_of(const Certificate& ca, const Certificates& all) {
  Certificates roots;
  std::ranges::copy_if(all, std::back_inserter(roots), [](const Certificate& one) { return has_signed(one, one); });
  return std::ranges::any_of(
      all, [&](const Certificate& one) { return !has_key_of(roots, one.get()) && has_signed(ca, one); });
}

/// Null if none of `candidates` has signed the certificate.
Certificate longest_lived_issuer(const Certificate& certificate, const Certificates& candidates) {
  Certificate best;
  for (const Certificate& one : candidates) {
    if (has_signed(one, certificate) && (!best || end_of(one.get()) > end_of(best.get()))) best = one;
  }
  return best;
}

/// Why `chain` is not valid for the purpose; empty if it is valid.
std::string verify(const Certificates& chain, const Trust& trust, int purpose) {
  const std::unique_ptr<X509_STORE, Freed<X509_STORE_free>> store(X509_STORE_new());
  const std::unique_ptr<X509_STORE_CTX, Freed<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
  STACK_OF(X509)* const shown = sk_X509_new_null();
  for (const Certificate& one : chain) sk_X509_push(shown, one.get());
  for (const Certificate& one : trust.anchors) X509_STORE_add_cert(store.get(), one.get());
  X509_STORE_set_flags(store.get(), X509_V_FLAG_PARTIAL_CHAIN);
  X509_STORE_CTX_init(check.get(), store.get(), chain.front().get(), shown);
  X509_STORE_CTX_set_purpose(check.get(), purpose);
  std::string fault;
  if (X509_verify_cert(check.get()) != 1) {
    fault = explain_fault(X509_STORE_CTX_get_error(check.get()), X509_STORE_CTX_get_current_cert(check.get()));
  }
  const STACK_OF(X509)* const built = X509_STORE_CTX_get0_chain(check.get());
  for (int i = 0; fault.empty() && i < sk_X509_num(built); ++i) {
    const X509* const link = sk_X509_value(built, i);
    if (trust.excludes(link)) fault = explain_fault(X509_V_ERR_APPLICATION_VERIFICATION, link);
  }
  sk_X509_free(shown);
  ERR_clear_error();
  return fault;
}

}  // namespace

Result<Certificates> read_certificates(const std::string& path) {
  std::string text;
  WALRUS_ASSIGN(const BioPtr file, open_pem(path, text));
  Certificates all;
  while (X509* const next = PEM_read_bio_X509(file.get(), nullptr, nullptr, nullptr)) all.emplace_back(next, X509_free);
  const bool at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  if (!at_end) return refuse_file(path, "has a damaged certificate: " + take_openssl_error());
  ERR_clear_error();
  if (all.empty()) return refuse_file(path, "has no certificate in it");
  return all;
}

std::string common_name(const X509* certificate) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  std::vector<std::string> names;
  std::optional<bool> begins_with_owner;  // known once an organization, a unit, a domain or a place is found
  for (int i = 0; i < X509_NAME_entry_count(subject); ++i) {
    const X509_NAME_ENTRY* const entry = X509_NAME_get_entry(subject, i);
    const int kind = OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry));
    if (kind == NID_commonName) names.push_back(text_of(X509_NAME_ENTRY_get_data(entry)));
    const bool is_root = kind != NID_commonName && kind != NID_userId && keyword_of(kind) != nullptr;
    if (is_root && !begins_with_owner) begins_with_owner = !names.empty();
  }
  if (names.empty()) return {};
  return begins_with_owner.value_or(false) ? names.front() : names.back();
}

std::vector<std::string> alternative_names(const X509* certificate) {
  std::vector<std::string> names;
  auto* const all = static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; i < sk_GENERAL_NAME_num(all); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(all, i);
    if (name->type == GEN_DNS) names.push_back(text_of(name->d.dNSName));
    const int bytes = name->type == GEN_IPADD ? ASN1_STRING_length(name->d.iPAddress) : 0;
    if (bytes != sizeof(in_addr) && bytes != sizeof(in6_addr)) continue;
    std::array<char, INET6_ADDRSTRLEN> text{};
    ::inet_ntop(bytes == sizeof(in_addr) ? AF_INET : AF_INET6, ASN1_STRING_get0_data(name->d.iPAddress), text.data(),
                text.size());
    names.emplace_back(text.data());
  }
  GENERAL_NAMES_free(all);
  return names;
}

std::string subject_name(const X509* certificate) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  std::vector<std::string> parts;
  for (int i = 0, part = -1; i < X509_NAME_entry_count(subject); ++i) {
    const X509_NAME_ENTRY* const entry = X509_NAME_get_entry(subject, i);
    if (X509_NAME_ENTRY_set(entry) == part) {
      parts.back() += '+' + attribute_text(entry);
    } else {
      parts.push_back(attribute_text(entry));
    }
    part = X509_NAME_ENTRY_set(entry);
  }
  return fmt::format("{}", fmt::join(parts.rbegin(), parts.rend(), ","));
}

std::string owner_name(const X509* certificate) {
  std::string subject = subject_name(certificate);
  if (!common_name(certificate).empty()) return subject;
  const std::vector<std::string> names = alternative_names(certificate);
  if (names.empty() || names.front().empty()) return subject;
  return fmt::format("{}={}{}{}", canonical_address(names.front()) ? "IP" : "DNS", escaped_value(names.front()),
                     subject.empty() ? "" : ",", subject);
}

std::chrono::sys_seconds end_of(const X509* certificate) { return time_of(X509_get0_notAfter(certificate)); }

bool Trust::excludes(const X509* certificate) const { return has_key_of(excluded, certificate); }

Result<SeparateTrust> separate_trust(const Certificates& of_nodes, const Certificates& of_clients,
                                     const Certificates& own) {
  SeparateTrust trust;
  std::ranges::copy_if(of_nodes, std::back_inserter(trust.nodes.anchors),
                       [&](const Certificate& ca) { return !is_above_one_of(ca, of_nodes); });
  if (!trust_fault(own, trust.nodes).empty() && trust_fault(own, {.anchors = of_nodes}).empty()) {
    trust.nodes.anchors = of_nodes;
  }
  std::ranges::copy_if(of_clients, std::back_inserter(trust.clients.anchors), [&](const Certificate& ca) {
    return !has_key_of(of_nodes, ca.get()) || !is_above_one_of(ca, of_clients);
  });
  for (const Certificate& ca : trust.clients.anchors) {
    if (!has_key_of(trust.nodes.anchors, ca.get())) continue;
    return fail(ErrorCode::kInvalidArgument,
                "--tls-client-ca has a CA of --tls-ca: with a client's certificate one could pass for a node");
  }
  trust.nodes.excluded = trust.clients.anchors;
  for (const Certificate& ca : trust.nodes.anchors) {
    const bool has_cas_below = is_above_one_of(ca, of_nodes) || is_above_one_of(ca, {own.begin() + 1, own.end()});
    if (!has_cas_below) continue;
    trust.warning =
        fmt::format("every CA below '{}' can make a program a node: name the one that signs nodes in --tls-ca",
                    common_name(ca.get()));
  }
  return trust;
}

Certificates verified_chain(const Certificates& chain, const Certificates& anchors) {
  Certificates links{chain.front()};
  while (!has_key_of(anchors, links.back().get())) {
    Certificate issuer = longest_lived_issuer(links.back(), anchors);
    if (!issuer) issuer = longest_lived_issuer(links.back(), chain);
    if (!issuer || has_key_of(links, issuer.get())) break;
    links.push_back(issuer);
    if (anchors.empty()) break;
  }
  return links;
}

std::string time_fault(const Certificates& chain) {
  const X509* const own = chain.front().get();
  if (X509_cmp_current_time(X509_get0_notAfter(own)) < 0) {
    return fmt::format("{} (on {:%Y-%m-%d})", explain_fault(X509_V_ERR_CERT_HAS_EXPIRED, own), end_of(own));
  }
  return X509_cmp_current_time(X509_get0_notBefore(own)) > 0 ? explain_fault(X509_V_ERR_CERT_NOT_YET_VALID, own) : "";
}

std::string trust_fault(const Certificates& chain, const Trust& trust) {
  const std::string as_server = verify(chain, trust, X509_PURPOSE_SSL_SERVER);
  return as_server.empty() ? verify(chain, trust, X509_PURPOSE_SSL_CLIENT) : as_server;
}

std::string host_fault(const Certificates& chain, const std::string& host) {
  X509* const own = chain.front().get();
  const auto address = canonical_address(host);
  const int named = address ? X509_check_ip_asc(own, address->c_str(), 0)
                            : X509_check_host(own, host.data(), host.size(), 0, nullptr);
  return named == 1 ? "" : explain_fault(X509_V_ERR_HOSTNAME_MISMATCH, own, host);
}

std::string explain_fault(int cause, const X509* certificate, const std::string& host) {
  const std::string whose = certificate == nullptr ? std::string("the other side's certificate")
                                                   : fmt::format("the certificate of '{}'", common_name(certificate));
  switch (cause) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      if (certificate == nullptr || alternative_names(certificate).empty()) return whose + " is not for " + host;
      return fmt::format("{} is for {}, not for {}", whose, fmt::join(alternative_names(certificate), ", "), host);
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return whose + " has expired";
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return whose + " is not valid yet; is the clock right?";
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return whose + " is signed by a CA that is not trusted here";
    case X509_V_ERR_INVALID_PURPOSE:
      return whose + " is not for this use (extendedKeyUsage); a node needs both serverAuth and clientAuth";
    case X509_V_ERR_APPLICATION_VERIFICATION:
      return whose + " signs clients (--tls-client-ca), not nodes";
    default:
      return whose + " is refused: " + X509_verify_cert_error_string(cause);
  }
}

}  // namespace walrus::security
