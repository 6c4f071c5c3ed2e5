#include "net/peer/name_lookup.h"

#include <cstring>
#include <mutex>
#include <netdb.h>
#include <system_error>
#include <thread>
#include <utility>

namespace walrus::net {

struct NameLookup::Question {
  std::string host;
  std::uint16_t port = 0;
  NameLookup* asker = nullptr;  // null once it has lost interest. The loop's thread changes it, under the mutex
  std::mutex mutex;
};

Result<NameLookup::Endpoints> NameLookup::ask_system(const std::string& host, std::uint16_t port) {
  const addrinfo hints{.ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found);
  if (error != 0) return fail(ErrorCode::kUnavailable, ::gai_strerror(error));
  Endpoints endpoints;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    std::memcpy(endpoints.emplace_back().data(), each->ai_addr, each->ai_addrlen);
  }
  ::freeaddrinfo(found);
  return endpoints;
}

void NameLookup::abandon() {
  const auto question = std::exchange(question_, nullptr);
  if (!question) return;
  const std::scoped_lock lock(question->mutex);
  question->asker = nullptr;
}

void NameLookup::start(const std::string& host, std::uint16_t port, Done done) {
  done_ = std::move(done);
  if (question_ && question_->host == host && question_->port == port) return;
  abandon();
  question_ = std::make_shared<Question>(host, port, this);
  const auto answer = [question = question_](Result<Endpoints> endpoints) {
    const std::scoped_lock lock(question->mutex);
    if (question->asker == nullptr) return;
    question->asker->loop_.post([question, endpoints = std::move(endpoints)] {
      NameLookup* const asker = question->asker;
      if (asker == nullptr) return;
      asker->abandon();
      std::exchange(asker->done_, nullptr)(endpoints);
    });
  };
  try {
    std::thread([answer, resolve = resolve_, host, port] { answer(resolve(host, port)); }).detach();
  } catch (const std::system_error& error) {
    answer(fail(ErrorCode::kUnavailable, std::string("no thread to look the name up: ") + error.what()));
  }
}

}  // namespace walrus::net
