#include "replication/mending_sources.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "storage/record_batch.h"

namespace walrus::replication {
namespace {

constexpr std::uint64_t kSamplesOfAReplica = 32;

/// By offset, the CRC of the intact batch that has it.
using Samples = std::map<Offset, std::uint32_t>;

io::Flow<Result<Samples>> take_samples(io::Loop& loop, SealedSegment segment, SegmentSource source) {
  Samples samples;
  const std::uint64_t step = 1 + (segment.end - segment.base) / kSamplesOfAReplica;
  for (Offset offset = segment.base; offset < segment.end; offset += step) {
    co_await io::delay(loop, io::Duration(0));
    const auto batches = co_await source(offset);
    if (!batches && !storage::is_fault_of_file(batches.error())) co_return fail(batches.error());
    if (!batches || batches->empty()) continue;
    if (const auto header = storage::check_batch(batches->front().view())) samples[offset] = header->crc;
  }
  co_return samples;
}

bool samples_overlap(const Samples& one, const Samples& other) {
  return std::ranges::any_of(one, [&](const auto& sample) { return other.contains(sample.first); });
}

bool samples_differ(const Samples& one, const Samples& other) {
  return std::ranges::any_of(one, [&](const auto& sample) {
    const auto found = other.find(sample.first);
    return found != other.end() && found->second != sample.second;
  });
}

/// Leaves out the holders that do not respond, and those whose hash shows other content.
io::Flow<std::map<NodeId, Samples>> sample_holders(const HolderCheck& check, bool& have_all_responded) {
  std::map<NodeId, Samples> of_holders;
  for (const NodeId holder : check.holders) {
    const Status whole = co_await check_holder(check, holder);
    if (!whole && is_other_content(whole.error())) continue;
    if (!whole && !storage::is_fault_of_file(whole.error())) {
      have_all_responded = false;
      continue;
    }
    auto samples = co_await take_samples(check.loop, check.segment, [&check, holder](Offset from) {
      return fetch_from_holder(check.transport, holder, check.segment.key, from, check.version, {.max_bytes = 1});
    });
    have_all_responded &= samples.has_value();
    if (samples) of_holders[holder] = *std::move(samples);
  }
  co_return of_holders;
}

/// Removes from `candidates` and returns those that share a batch with `known`, or with another of the returned ones.
std::vector<NodeId> take_overlapping(std::vector<NodeId>& candidates, const std::map<NodeId, Samples>& of_holders,
                                     Samples known) {
  std::vector<NodeId> taken;
  const auto overlaps = [&](NodeId holder) { return samples_overlap(of_holders.at(holder), known); };
  for (;;) {
    const auto holder = std::ranges::find_if(candidates, overlaps);
    if (holder == candidates.end()) return taken;
    known.insert(of_holders.at(*holder).begin(), of_holders.at(*holder).end());
    taken.push_back(*holder);
    candidates.erase(holder);
  }
}

}  // namespace

io::Flow<MendingSources> choose_mending_sources(const HolderCheck& check, SegmentSource own) {
  MendingSources sources;
  Result<Samples> of_own = Samples();
  if (own && !check.holders.empty()) of_own = co_await take_samples(check.loop, check.segment, std::move(own));
  if (!of_own) co_return MendingSources{.have_all_responded = false};
  const auto of_holders = co_await sample_holders(check, sources.have_all_responded);
  for (const auto& [holder, samples] : of_holders) {
    const bool differs_from_own = samples_differ(samples, *of_own);
    const bool differs_from_holder =
        std::ranges::any_of(of_holders, [&](const auto& other) { return samples_differ(samples, other.second); });
    sources.replicas_differ |= differs_from_own || differs_from_holder;
    const bool fits = samples_overlap(samples, *of_own) ? !differs_from_own : !differs_from_holder;
    if (fits) sources.unproven.push_back(holder);
  }
  sources.matching = take_overlapping(sources.unproven, of_holders, *of_own);
  const auto has_batch = [&](NodeId holder) { return !of_holders.at(holder).empty(); };
  std::vector<NodeId> candidates = sources.unproven;
  if (const auto first = std::ranges::find_if(candidates, has_batch); first != candidates.end() && of_own->empty()) {
    sources.adoptable = take_overlapping(candidates, of_holders, of_holders.at(*first));
  }
  co_return sources;
}

}  // namespace walrus::replication
