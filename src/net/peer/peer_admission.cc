#include "net/peer/peer_admission.h"

#include <fmt/core.h>

#include <algorithm>

#include "security/digest.h"
#include "security/scram.h"

namespace walrus::net {
namespace {

constexpr std::size_t kNonceBytes = 32;

std::string proof_of(std::string_view role, std::string_view secret, const ProofTranscript& transcript) {
  return security::hmac_sha256(secret, fmt::format("walrus {} {} ", role, transcript.challenge.size()) +
                                           transcript.challenge + transcript.hello);
}

}  // namespace

peer::Proof ProofTranscript::caller_proof(const AdmissionRules& rules) const {
  peer::Proof proof;
  for (const std::string& secret : rules.secrets) proof.add_proofs(proof_of("caller", secret, *this));
  return proof;
}

std::optional<std::string> ProofTranscript::answer(const AdmissionRules& rules, const peer::Proof& proof) const {
  for (const std::string& secret : rules.secrets) {
    const std::string expected = proof_of("caller", secret, *this);
    const auto is_expected = [&](const std::string& given) { return security::equal_secrets(given, expected); };
    if (std::ranges::any_of(proof.proofs(), is_expected)) return proof_of("called", secret, *this);
  }
  return std::nullopt;
}

bool ProofTranscript::is_answered(const AdmissionRules& rules, std::string_view proof) const {
  return !challenge.empty() && std::ranges::any_of(rules.secrets, [&](const std::string& secret) {
    return security::equal_secrets(proof, proof_of("called", secret, *this));
  });
}

std::string new_nonce() { return security::random_bytes(kNonceBytes); }

}  // namespace walrus::net
