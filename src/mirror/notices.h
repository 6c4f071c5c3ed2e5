// Notices that tell the operator what a mirror does not copy. Their number is bounded, and problems take precedence
// over warnings. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "base/limits.h"
#include "metadata.pb.h"
#include "mirror/source_connection.h"

namespace walrus::mirror {

class Notices {
 public:
  /// A problem means that records or offsets are missing from the copy.
  void add_problem(std::string_view text, const std::string& topic = {}) { add(text, topic, true); }
  void add_warning(std::string_view text, const std::string& topic = {}) { add(text, topic, false); }
  /// A problem that has kept the mirror from looking at everything.
  void add_failure(std::string_view text) {
    add_problem(text);
    has_failure_ = true;
  }
  void add_all(const Notices& other) {
    for (const metadata::MirrorNotice& one : other.kept_) add(one.text(), one.topic(), one.is_problem());
    omitted_ += other.omitted_;
    has_failure_ |= other.has_failure_;
  }
  /// Adds a notice that list() has returned earlier, unless it is the count of omitted notices.
  void add_again(const metadata::MirrorNotice& notice) {
    if (!notice.text().ends_with(kOmitted)) add(notice.text(), notice.topic(), notice.is_problem());
  }

  bool has_problem() const { return !kept_.empty() && kept_.front().is_problem(); }
  bool has_failure() const { return has_failure_; }
  std::vector<metadata::MirrorNotice> list() const {
    std::vector<metadata::MirrorNotice> all = kept_;
    if (omitted_ > 0) all.emplace_back().set_text(std::to_string(omitted_).append(kOmitted));
    return all;
  }

 private:
  static constexpr std::string_view kOmitted = " more notices are left out";

  void add(std::string_view text, const std::string& topic, bool is_problem) {
    const std::string fit = sanitized(text);
    const auto is_same = [&](const metadata::MirrorNotice& one) { return one.text() == fit && one.topic() == topic; };
    if (std::ranges::any_of(kept_, is_same)) return;
    const auto added =
        kept_.emplace(is_problem ? std::ranges::find_if_not(kept_, &metadata::MirrorNotice::is_problem) : kept_.end());
    added->set_topic(topic);
    added->set_text(fit);
    added->set_is_problem(is_problem);
    if (kept_.size() < limits::kMaxMirrorNotices) return;
    kept_.pop_back();
    ++omitted_;
  }

  std::vector<metadata::MirrorNotice> kept_;
  std::size_t omitted_ = 0;
  bool has_failure_ = false;
};

}  // namespace walrus::mirror
