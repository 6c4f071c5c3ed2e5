#include "server/bare_json.h"

#include <utility>

namespace walrus::server {
namespace {

using broker::Answer;

class BareSink : public broker::AnswerSink {
 public:
  explicit BareSink(std::shared_ptr<broker::AnswerSink> session) : session_(std::move(session)) {}

  void answer(std::uint64_t slot, const Answer& answer) override {
    Answer bare = answer;
    if (bare.kind == Answer::Kind::kOkPayload) bare.kind = Answer::Kind::kPayload;
    session_->answer(slot, bare);
  }
  void park(std::uint64_t slot) override { session_->park(slot); }
  void flush() override { session_->flush(); }
  bool ending() const override { return session_->ending(); }
  bool gone() const override { return session_->gone(); }
  bool may_see(std::string_view topic) override { return session_->may_see(topic); }

 private:
  std::shared_ptr<broker::AnswerSink> session_;
};

}  // namespace

void BareJson::submit(const protocol::Request& request, const std::shared_ptr<broker::AnswerSink>& sink,
                      std::uint64_t slot) {
  const bool json = request.verb == protocol::Verb::kState || request.verb == protocol::Verb::kMetrics;
  next_.submit(request, json ? std::make_shared<BareSink>(sink) : sink, slot);
}

}  // namespace walrus::server
