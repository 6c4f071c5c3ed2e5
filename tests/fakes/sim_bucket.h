// A bucket in memory. As a Backend it is faultless. Through on() it takes virtual time, and may refuse requests, lose
// responses, apply requests late, cut bodies and flip bits. A request outlives the node that has sent it.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "io/shard_directory.h"
#include "io/sim/sim_loop.h"
#include "object_store/bucket.h"

namespace walrus::object_store {

class SimBucket : public Backend {
 public:
  std::map<std::string, SharedBytes> objects;
  io::Duration latency = std::chrono::milliseconds(10);
  double fault_rate = 0;
  bool down = false;
  std::string fault_detail = "simulated fault";
  std::function<bool(const Request&)> refuses;  ///< selects requests for which the bucket is down

  Result<Response> execute(const Request& request) override {
    if (request.kind == Request::Kind::kPut) objects[request.key] = request.body;
    if (request.kind == Request::Kind::kRemove) objects.erase(request.key);
    if (request.kind == Request::Kind::kList) return list(request);
    if (request.kind != Request::Kind::kGet) return Response();
    const auto found = objects.find(request.key);
    if (found == objects.end()) return fail(ErrorCode::kNotFound, request.key);
    if (request.position + request.size > found->second.size()) return fail(ErrorCode::kCorrupt, request.key);
    return Response{.body = request.size != 0 ? found->second.slice(request.position, request.size) : found->second};
  }

  Bucket& on(io::SimWorld& world, io::Loop& loop) { return clients_.emplace_back(*this, world, loop); }

 private:
  class Client : public Bucket {
   public:
    Client(SimBucket& bucket, io::SimWorld& world, io::Loop& loop) : bucket_(bucket), world_(world), loop_(loop) {}

    void submit(Request request, Done done) override {
      later(bucket_.latency,
            [this, request, done = io::on_loop(loop_, std::move(done))]() mutable { done(respond(request)); });
    }

   private:
    void later(io::Duration delay, io::Task task) {
      const auto timer = std::make_shared<io::Timer>();
      *timer = world_.environment().after(world_.random().between(delay, 2 * delay),
                                          [timer, task = std::move(task)]() mutable { task(); });
    }

    Result<Response> respond(const Request& request) {
      io::Random& random = world_.random();
      const auto failure = fail(ErrorCode::kUnavailable, bucket_.fault_detail);
      if (bucket_.down || (bucket_.refuses && bucket_.refuses(request))) return failure;
      if (!random.chance(bucket_.fault_rate)) return bucket_.execute(request);
      if (random.chance(0.5)) {
        if (random.chance(0.5)) later(std::chrono::seconds(4), [this, request] { (void)bucket_.execute(request); });
        return failure;
      }
      std::string body(bucket_.execute(request).value_or(Response()).body.view());
      if (body.empty()) return failure;
      random.chance(0.5) ? body.pop_back() : void(body[random.below(body.size())] ^= 1);
      return Response{.body = SharedBytes(std::move(body))};
    }

    SimBucket& bucket_;
    io::SimWorld& world_;
    io::Loop& loop_;
  };

  Response list(const Request& request) const {
    constexpr std::size_t kSmallPage = 101;
    Response page;
    for (auto at = objects.upper_bound(std::max(request.key, request.after));
         at != objects.end() && at->first.starts_with(request.key) && page.next.empty(); ++at) {
      const std::size_t slash = request.shallow ? at->first.find('/', request.key.size()) : std::string::npos;
      std::string key = slash == std::string::npos ? at->first : at->first.substr(0, slash + 1);
      if (slash == std::string::npos) page.sizes[key] = at->second.size();
      if (page.keys.empty() || page.keys.back() != key) page.keys.push_back(std::move(key));
      if (page.keys.size() == kSmallPage) page.next = at->first;
    }
    return page;
  }

  std::list<Client> clients_;
};

}  // namespace walrus::object_store
