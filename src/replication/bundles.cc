#include "replication/bundles.h"

#include <google/protobuf/arena.h>

#include <string>
#include <utility>
#include <vector>

#include "base/code_probe.h"
#include "base/limits.h"
#include "io/message.h"
#include "peer.pb.h"

namespace walrus::replication {
namespace {

/// A bundle copies its batches twice. Above this size the copies cost more than a separate call.
constexpr std::size_t kMaxPartBytes = 4 * limits::kKiB;
constexpr int kMaxParts = 256;

void encode(const ReplicateResponse& response, peer::ReplicateReply& header) {
  header.set_verdict(static_cast<peer::ReplicateReply::Verdict>(response.verdict));
  header.set_durable_end(response.durable_end.value());
  header.set_end(response.end.value());
  header.set_hash(response.hash);
  header.set_promise(response.promise.value());
}

Result<ReplicateResponse> decode(const peer::ReplicateReply& header) {
  if (header.error() != 0) return fail(error_from_number(static_cast<std::uint16_t>(header.error())), header.detail());
  if (!peer::ReplicateReply::Verdict_IsValid(header.verdict())) return fail(ErrorCode::kUnavailable, "unknown verdict");
  return ReplicateResponse{.verdict = static_cast<ReplicateResponse::Verdict>(header.verdict()),
                           .durable_end = Offset(header.durable_end()),
                           .end = Offset(header.end()),
                           .hash = header.hash(),
                           .promise = Epoch(header.promise())};
}

/// A reply that cannot be read is not kCorrupt, which would mean that the replica is damaged.
template <class Header>
Result<Header> header_of(const Result<io::Message>& reply, std::uint16_t type) {
  if (!reply) return fail(reply.error());
  auto header = io::parse_header<Header>(*reply, type);
  if (!header) return fail(ErrorCode::kUnavailable, header.error().detail);
  return header;
}

/// The header of a bundle or of its reply. Its many parts share one block of memory.
template <class Header>
class ManyParts {
 public:
  Header& operator*() const { return *header_; }
  Header* operator->() const { return header_; }
  Status parse(const io::Message& message, std::uint16_t type) {
    return io::parse_header_into(message, type, *header_);
  }

 private:
  static google::protobuf::ArenaOptions arena_options() {
    google::protobuf::ArenaOptions options;
    options.start_block_size = 4 * limits::kKiB;
    return options;
  }

  google::protobuf::Arena arena_{arena_options()};
  Header* const header_ = google::protobuf::Arena::CreateMessage<Header>(&arena_);
};

Status parse_reply(const Result<io::Message>& reply, std::size_t parts, ManyParts<peer::BundleReply>& header) {
  if (!reply) return fail(reply.error());
  if (const Status parsed = header.parse(*reply, peer::BUNDLE_REPLY); !parsed) {
    return fail(ErrorCode::kUnavailable, parsed.error().detail);
  }
  if (std::cmp_equal(header->parts_size(), parts)) return {};
  return fail(ErrorCode::kUnavailable, "the response to a bundle has another number of parts");
}

void complete_parts(const Result<io::Message>& reply, std::vector<ReplicateDone>& parts) {
  ManyParts<peer::BundleReply> header;
  const Status parsed = parse_reply(reply, parts.size(), header);
  for (int index = 0; ReplicateDone& done : parts) {
    done(parsed ? decode(header->parts(index++)) : fail(parsed.error()));
  }
}

}  // namespace

struct Bundler::Bundle {
  peer::Bundle header;
  std::string body;
  std::vector<ReplicateDone> done;
  std::size_t last_parts = 0;  // of the bundle before
  std::size_t last_bytes = 0;
};

Bundler::Bundler(io::Loop& loop, io::Transport& transport) : loop_(loop), transport_(transport) {}
Bundler::~Bundler() = default;

bool Bundler::takes(std::size_t body_bytes) const { return enabled_ && body_bytes > 0 && body_bytes <= kMaxPartBytes; }

void Bundler::add(NodeId to, const peer::Replicate& request, std::span<const SharedBytes> batches, ReplicateDone done) {
  std::unique_ptr<Bundle>& bundle = bundles_[to];
  if (!bundle) bundle = std::make_unique<Bundle>();
  if (bundle->done.empty()) {
    loop_.post(guard_.wrap([this, to] { flush(to); }));
    bundle->done.reserve(bundle->last_parts);
    bundle->body.reserve(bundle->last_bytes + bundle->last_bytes / 4);
  }
  *bundle->header.add_parts() = request;
  bundle->header.add_sizes(static_cast<std::uint32_t>(total_size(batches)));
  for (const SharedBytes& batch : batches) bundle->body.append(batch.view());
  bundle->done.push_back(std::move(done));
  if (bundle->header.parts_size() == kMaxParts) flush(to);
}

void Bundler::flush(NodeId to) {
  const auto found = bundles_.find(to);
  if (found == bundles_.end() || found->second->done.empty()) return;
  Bundle& bundle = *found->second;
  bundle.last_parts = bundle.done.size();
  bundle.last_bytes = bundle.body.size();
  SharedBytes body(std::exchange(bundle.body, {}));
  if (bundle.done.size() == 1) {
    transport_.call(to, io::make_message(peer::REPLICATE, bundle.header.parts(0), std::move(body)),
                    limits::kCallTimeout, decoding_reply(std::move(bundle.done.front())));
  } else {
    code_probe<"batches of several segments travel in one bundle">();
    transport_.call(
        to, io::make_message(peer::BUNDLE, bundle.header, std::move(body)), limits::kCallTimeout,
        [parts = std::move(bundle.done)](const Result<io::Message>& reply) mutable { complete_parts(reply, parts); });
  }
  bundle.header.Clear();
  bundle.done.clear();
}

void answer_bundle(const io::Message& message, io::Reply reply, const ReplicatePart& replicate) {
  ManyParts<peer::Bundle> bundle;
  if (const Status parsed = bundle.parse(message, peer::BUNDLE); !parsed) return reply(fail(parsed.error()));
  const int count = bundle->parts_size();
  std::uint64_t bytes = 0;
  for (const std::uint32_t size : bundle->sizes()) bytes += size;
  if (count == 0 || count > kMaxParts || bundle->sizes_size() != count || bytes != message.body.size()) {
    return reply(fail(ErrorCode::kCorrupt, "the parts of a bundle do not match its body"));
  }
  struct Answer {
    io::Reply reply;
    int missing;
    ManyParts<peer::BundleReply> header = {};
  };
  const auto answer = std::make_shared<Answer>(std::move(reply), count);
  std::string_view rest = message.body.view();
  for (int index = 0; index < count; ++index) {
    // A slice would keep the whole bundle in memory for as long as one of its batches lives.
    const SharedBytes body = SharedBytes::copy_of(rest.substr(0, bundle->sizes(index)));
    rest.remove_prefix(body.size());
    replicate(bundle->parts(index), body,
              [answer, part = answer->header->add_parts()](const Result<ReplicateResponse>& response) {
                if (response) {
                  encode(*response, *part);
                } else {
                  part->set_error(static_cast<std::uint32_t>(response.error().code));
                  part->set_detail(response.error().detail);
                }
                if (--answer->missing > 0) return;
                answer->reply(io::urgent(io::make_message(peer::BUNDLE_REPLY, *answer->header)));
              });
  }
}

io::Reply decoding_reply(ReplicateDone done) {
  return [done = std::move(done)](const Result<io::Message>& reply) mutable {
    const auto header = header_of<peer::ReplicateReply>(reply, peer::REPLICATE_REPLY);
    done(header ? decode(*header) : fail(header.error()));
  };
}

ReplicateDone encoding_reply(io::Reply reply) {
  return [reply = std::move(reply)](const Result<ReplicateResponse>& response) mutable {
    if (!response) return reply(fail(response.error()));
    peer::ReplicateReply header;
    encode(*response, header);
    reply(io::urgent(io::make_message(peer::REPLICATE_REPLY, header)));
  };
}

}  // namespace walrus::replication
