#include "http/guard.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/ip_address.h"
#include "base/text_encoding.h"

namespace walrus::http {

Status check_host(const Request& request, const PortOptions& options) {
  std::string name = lower_case(request.header("host"));
  if (const auto colon = name.rfind(':'); colon != std::string::npos && !name.ends_with(']')) name.erase(colon);
  if (name.ends_with('.')) name.pop_back();
  // A browser always sends the header.
  if (name.empty() || name == "localhost" || canonical_address(name) || std::ranges::count(options.names, name) > 0) {
    return {};
  }
  return fail(ErrorCode::kNotAllowed,
              fmt::format("this node does not know itself as {}; add the name to --http-names", printable(name)));
}

Status check_origin(const Request& request) {
  // A page can set neither Sec-Fetch-Site nor Origin. Behind a proxy only Sec-Fetch-Site is reliable, since the proxy
  // may have rewritten Host.
  const std::string_view site = request.header("sec-fetch-site");
  if (site == "same-origin" || site == "none") return {};
  const std::string origin = lower_case(request.header("origin"));
  const std::string host = lower_case(request.header("host"));
  if (site.empty() && (origin.empty() || origin == "http://" + host || origin == "https://" + host)) return {};
  return fail(ErrorCode::kNotAllowed, "the request comes from a web page of another origin");
}

bool is_forwarded(const Request& request) {
  return std::ranges::any_of(request.headers, [](const auto& header) {
    const std::string& name = header.first;
    return name == "forwarded" || name == "via" || name == "x-real-ip" || name.starts_with("x-forwarded-");
  });
}

Status check_full_api(const Request& request, const PortOptions& options, bool open_to_all) {
  if (options.mode == ApiMode::kFull) return {};
  if (options.mode == ApiMode::kStatus) {
    return fail(ErrorCode::kNotAllowed, "this port serves no records and no changes (--http-api status)");
  }
  if (options.upgraded) {
    return fail(ErrorCode::kNotAllowed,
                "this port serves no records and no changes, as before the node was upgraded; "
                "start the node with --http-api full");
  }
  if (!open_to_all || (options.loopback && !is_forwarded(request))) return {};
  return fail(ErrorCode::kNotAllowed,
              "this port serves no records and no changes, since other machines reach it without a login; "
              "require a login, or start the node with --http-api full");
}

}  // namespace walrus::http
