#include "storage/segment/damage_surveys.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

namespace walrus::storage {
namespace {

constexpr std::size_t kMaxWaitingForSurveys = 1024;
constexpr std::size_t kMaxKeptSurveys = 8;
/// A sector that could not be read may be readable later.
constexpr io::Duration kSurveyLifetime = std::chrono::minutes(1);

std::optional<IntactRun> run_from(const std::vector<IntactRun>& runs, Offset offset) {
  const auto after = std::ranges::upper_bound(runs, offset, {}, [](const IntactRun& run) { return run.begin.offset; });
  if (after != runs.begin() && offset < std::prev(after)->end.offset) return *std::prev(after);
  return after != runs.end() ? std::optional(*after) : std::nullopt;
}

}  // namespace

void DamageSurveys::find(FilePart part, Offset offset, Done done) {
  if (closed_) return;
  if (const Survey* survey = kept(part)) return done(run_from(survey->runs, offset));
  if (waiting_.size() >= kMaxWaitingForSurveys) {
    return done(fail(ErrorCode::kOverloaded, "too many reads wait for the search in a damaged file"));
  }
  waiting_.push_back({std::move(part), offset, std::move(done)});
  start_next();
}

const DamageSurveys::Survey* DamageSurveys::kept(const FilePart& part) const {
  const auto found = std::ranges::find_if(kept_, [&](const Survey& survey) {
    return survey.part.path == part.path && survey.part.begin.position == part.begin.position &&
           survey.part.end == part.end && loop_.now() < survey.expires;
  });
  return found != kept_.end() ? &*found : nullptr;
}

void DamageSurveys::start_next() {
  while (!current_ && !waiting_.empty()) {
    Request request = std::move(waiting_.front());
    waiting_.pop_front();
    if (const Survey* survey = kept(request.part)) {
      request.done(run_from(survey->runs, request.offset));
      continue;
    }
    auto survey = [this, part = request.part]() -> Status {
      WALRUS_ASSIGN(const auto file, disk_.open(part.path, {.no_read_ahead = true}, nullptr));
      WALRUS_ASSIGN(found_, find_intact_runs(*file, part.begin, part.end, closed_));
      return {};
    };
    current_ = std::move(request);
    has_current_changed_ = false;
    if (!worker_) worker_ = disk_.make_worker(loop_);
    worker_->start(std::move(survey), [this](const Status& status) { on_surveyed(status); });
  }
}

void DamageSurveys::on_surveyed(const Status& status) {
  if (!current_) return;
  Request request = *std::exchange(current_, std::nullopt);
  const std::optional<IntactRun> run = run_from(found_, request.offset);
  if (status && !has_current_changed_) {
    if (kept_.size() >= kMaxKeptSurveys) kept_.pop_front();
    kept_.push_back({request.part, std::move(found_), loop_.now() + kSurveyLifetime});
  }
  found_ = {};
  start_next();
  if (closed_) return;
  if (!status) return request.done(fail(status.error()));
  request.done(run);
}

void DamageSurveys::forget(const std::string& path) {
  std::erase_if(kept_, [&path](const Survey& survey) { return survey.part.path == path; });
  has_current_changed_ |= current_ && current_->part.path == path;
}

void DamageSurveys::close() {
  closed_ = true;
  worker_.reset();
  current_.reset();
  waiting_.clear();
}

}  // namespace walrus::storage
