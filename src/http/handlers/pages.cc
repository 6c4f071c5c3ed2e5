// What lies outside the API: probes, /metrics, and the files of the console.
#include <algorithm>
#include <chrono>
#include <string>

#include "base/limits.h"
#include "http/files.h"
#include "http/handlers/handlers.h"
#include "http/handlers/support.h"
#include "stats/prometheus.h"
#include "storage/decompress.h"

namespace walrus::http {
namespace {

/// Scrapers that come together share a sample.
constexpr auto kMetricsAge = std::chrono::milliseconds(20);

Handled probe(Exchange& exchange, Probe which) {
  const auto fault = co_await io::completion<std::string>([&](auto done) { exchange.context.probe(which, done); });
  co_return fault.empty() ? Response{.body = "ok\n"} : Response{.status = 503, .body = fault + '\n'};
}

std::string_view media_type_of(std::string_view name) {
  if (name.ends_with(".html")) return "text/html; charset=utf-8";
  if (name.ends_with(".js")) return "text/javascript; charset=utf-8";
  if (name.ends_with(".css")) return "text/css; charset=utf-8";
  return name.ends_with(".svg") ? "image/svg+xml" : "application/json";
}

Result<std::string> gunzip(std::string_view gzipped) {
  WALRUS_ASSIGN(const auto decompressor,
                storage::Decompressor::open(storage::Codec::kGzip, gzipped, storage::Decompressor::Frames::kOne));
  std::string whole;
  std::string piece(64 * limits::kKiB, '\0');
  for (std::size_t got = piece.size(); got == piece.size(); whole.append(piece, 0, got)) {
    WALRUS_ASSIGN(got, decompressor->read(piece));
  }
  return whole;
}

}  // namespace

Handled get_health(Exchange& exchange) { return probe(exchange, Probe::kHealth); }
Handled get_readiness(Exchange& exchange) {
  return probe(exchange, exchange.request.query() == "replicas" ? Probe::kCaughtUp : Probe::kReadiness);
}

Handled get_metrics(Exchange& exchange) {
  stats::Collector& collector = exchange.context.stats.collector();
  co_await io::completion<void>([&](auto done) { collector.refresh(kMetricsAge, done); });
  co_return Response{.content_type = "text/plain; version=0.0.4",
                     .body = stats::prometheus_text(collector, *exchange.context.metadata.view(), exchange.viewer())};
}

Handled get_file(Exchange& exchange) {
  const Request& request = exchange.request;
  const std::string name = !exchange.name.empty()  ? exchange.name
                           : request.path() == "/" ? "index.html"
                                                   : "openapi.json";
  const auto file = std::ranges::find(embedded_files(), name, &EmbeddedFile::name);
  if (file == embedded_files().end()) co_return fail(ErrorCode::kNotFound, "no such page");
  const std::string tag = "W/\"" + std::string(file->hash) + '"';
  Response response{.content_type = media_type_of(name),
                    .headers = {{"ETag", tag}, {"Cache-Control", "no-cache"}, {"Vary", "Accept-Encoding"}}};
  if (request.header("if-none-match").contains(tag)) {
    response.status = 304;
  } else if (request.header("accept-encoding").contains("gzip")) {
    response.headers.emplace_back("Content-Encoding", "gzip");
    response.body = file->gzipped;
  } else {
    WALRUS_CO_ASSIGN(response.body, gunzip(file->gzipped));
  }
  co_return response;
}

}  // namespace walrus::http
