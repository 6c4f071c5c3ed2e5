// X.509 certificates: whom they name, whom they trust, and why one cannot work. Any thread.
//
// Failure: kInvalidArgument names the file and what is wrong with it. Files may have a byte-order mark, be in UTF-16,
// and end their lines in any way.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"

struct x509_st;

namespace walrus::security {

using Certificate = std::shared_ptr<x509_st>;
using Certificates = std::vector<Certificate>;

/// All certificates of a PEM file; at least one.
Result<Certificates> read_certificates(const std::string& path);

/// The most specific common name: "alice" of "CN=alice,CN=Users,DC=example". A subject is stored with its root first,
/// unless it was given to openssl in the order in which it is printed.
std::string common_name(const x509_st* certificate);
/// The names and addresses that a certificate is for.
std::vector<std::string> alternative_names(const x509_st* certificate);
/// "CN=shop,O=Example": RFC 2253 as Java writes it, which is how Kafka's ACLs name the owner of a certificate.
std::string subject_name(const x509_st* certificate);
/// The subject, after the first alternative name if it has no common name: "DNS=shop.example,O=Example". A CA may give
/// all such certificates the same subject.
std::string owner_name(const x509_st* certificate);
std::chrono::sys_seconds end_of(const x509_st* certificate);

/// Whose certificates are accepted.
struct Trust {
  Certificates anchors;        ///< a chain ends at one of these, whether that is a root or an intermediate CA
  Certificates excluded = {};  ///< no chain goes through one of these
  bool excludes(const x509_st* certificate) const;
};

/// Tells the CAs of nodes from those of clients, whose files may have the same root in them.
struct SeparateTrust {
  Trust nodes;
  Trust clients;
  std::string warning;  ///< set if more CAs can sign a node's certificate than the operator probably expects
};
/// If a file has an issuing CA and the CAs above it, only the issuing CA is trusted, unless `own`, this node's chain,
/// is signed further up. kInvalidArgument when one CA would sign both nodes and clients. `of_clients` may be empty.
Result<SeparateTrust> separate_trust(const Certificates& of_nodes, const Certificates& of_clients,
                                     const Certificates& own);

/// The certificates without which the first of `chain` is refused: itself, and its issuers up to one of `anchors`.
/// Without anchors that is only its own issuer, since a client may know another path from there. Of several
/// certificates of one CA, the one that expires last is taken.
Certificates verified_chain(const Certificates& chain, const Certificates& anchors);

// Why the other side would refuse a chain, for people; empty when it would not.

std::string time_fault(const Certificates& chain);
/// Verifies the chain for both server and client use: a node is both.
std::string trust_fault(const Certificates& chain, const Trust& trust);
std::string host_fault(const Certificates& chain, const std::string& host);

/// `cause` is one of X509_V_ERR_…. `certificate` may be null.
std::string explain_fault(int cause, const x509_st* certificate, const std::string& host = {});

}  // namespace walrus::security
