#include "storage/segment/damaged_file.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace walrus::storage {

void DamagedFile::find_run(Offset offset, DamageSurveys::Done done) {
  const OffsetPosition& written = segment_.written_;
  DamageSurveys::FilePart part{.path = segment_.data_path_, .begin = written, .end = written.position};
  if (offset < written.offset) {
    const IndexEntry entry = segment_.index_.find(offset);
    part.begin = {entry.offset, entry.position};
    part.end = std::min(segment_.index_.position_after(offset), written.position);
  } else if (segment_.ends_at_damage_) {
    part.end.reset();
  }
  segment_.context_->surveys.find(std::move(part), offset, std::move(done));
}

void DamagedFile::find_boundary(Offset offset, BoundaryDone done) {
  if (const Status loaded = segment_.load_index_now(); !loaded) return done(fail(loaded.error()));
  std::optional<OffsetPosition> later;
  if (offset < segment_.written_.offset) later = segment_.index_.boundary_after(offset).value_or(segment_.written_);
  find_run(offset, [offset, later, done = std::move(done)](const Result<std::optional<IntactRun>>& found) mutable {
    if (!found && found.error().code == ErrorCode::kOverloaded) return done(fail(found.error()));
    const std::optional<IntactRun> run = found.value_or(std::nullopt);
    const bool is_between = run && run->begin.offset > offset && (!later || run->begin.offset < later->offset);
    done(is_between ? run->begin : later);
  });
}

}  // namespace walrus::storage
