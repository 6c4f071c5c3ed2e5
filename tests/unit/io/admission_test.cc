#include "io/admission.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "io/random.h"
#include "io/sim/sim_loop.h"

namespace walrus::io {
namespace {

using namespace std::chrono_literals;

constexpr DelayWindow::Options kOptions{.target = 100ms, .max_bytes = 256 * limits::kMiB};

/// Serves work in order at a fixed rate. The result takes `latency` more.
struct Resource {
  std::uint64_t bytes_per_second;
  Duration latency{0};
  TimePoint idle_at{};

  Duration time_of(std::uint64_t bytes, TimePoint now) {
    idle_at = std::max(idle_at, now) + Duration(bytes * std::nano::den / bytes_per_second);
    return idle_at + latency - now;
  }
};

/// Sends work of one size for as long as it lives, with at most `depth` in flight.
class Client final : public Admission::Sender {
 public:
  Client(Admission& admission, Resource& resource, std::uint64_t bytes, std::size_t depth = 5, Duration pause = {})
      : Sender(admission), loop_(admission.loop()), resource_(resource), bytes_(bytes), room_(depth), pause_(pause) {
    loop_.post(guard_.wrap([this] { on_turn(); }));
  }

  std::uint64_t done_bytes = 0;
  Duration longest_gap{0};
  bool is_delayed = false;
  std::function<void()> on_admitted = [] {};

 private:
  bool was_delayed() override { return is_delayed; }
  std::string name() const override { return std::to_string(bytes_); }
  void on_turn() override {
    for (; room_ > 0 && admit(bytes_); --room_) {
      on_admitted();
      std::erase_if(timers_, [](const Timer& timer) { return !timer.armed(); });
      timers_.push_back(loop_.after(resource_.time_of(bytes_, loop_.now()), [this, begun = loop_.now()] {
        finish(bytes_, loop_.now() - begun);
        done_bytes += bytes_;
        longest_gap = std::max(longest_gap, loop_.now() - std::exchange(done_at_, loop_.now()) - pause_);
        timers_.push_back(loop_.after(pause_, [this] {
          ++room_;
          on_turn();
        }));
      }));
    }
  }

  Loop& loop_;
  Resource& resource_;
  const std::uint64_t bytes_;
  std::size_t room_;
  const Duration pause_;
  TimePoint done_at_ = loop_.now();
  std::list<Timer> timers_;
  CallbackGuard guard_;
};

struct Scene {
  void add(std::size_t count, Resource& resource, std::uint64_t bytes, std::size_t depth = 5) {
    for (std::size_t i = 0; i < count; ++i) clients.emplace_back(admission, resource, bytes, depth);
  }
  /// The bytes a second of `clients` during the next ten seconds.
  double goodput() {
    for (Client& client : clients) client.done_bytes = 0;
    world.run_for(10s);
    std::uint64_t bytes = 0;
    for (const Client& client : clients) bytes += client.done_bytes;
    return static_cast<double>(bytes) / 10;
  }

  SimWorld world{1};
  Admission admission{world.make_loop("shard"), kOptions};
  std::list<Client> clients;
};

TEST(Admission, KeepsAnyResourceFullAndALightClientQuick) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    Random random(seed);
    Resource resource{.bytes_per_second = std::uint64_t{1'000'000} << random.below(8),
                      .latency = random.between(0ms, 40ms)};
    const std::uint64_t bytes = resource.bytes_per_second / (20 + random.below(500));
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    Scene scene;
    scene.add(20 + random.below(200), resource, bytes);
    scene.world.run_for(3s);
    const Client light(scene.admission, resource, 20, 1, 100ms);
    EXPECT_GT(scene.goodput(), 0.95 * static_cast<double>(resource.bytes_per_second));
    EXPECT_LT(light.longest_gap / 1ms, 300);
    EXPECT_LT((resource.idle_at - scene.world.now()) / 1ms, 250);
  }
}

TEST(Admission, HeavyClientsGetEqualBytesWhateverTheSizeOfTheirWork) {
  Resource resource{.bytes_per_second = 10'000'000};
  Scene scene;
  scene.add(10, resource, 200'000);
  scene.add(10, resource, 2'000, 500);
  scene.world.run_for(2s);
  scene.goodput();
  for (const Client& client : scene.clients) EXPECT_NEAR(static_cast<double>(client.done_bytes), 5e6, 1e6);
  EXPECT_NEAR(scene.admission.rates().at("2000"), 5e6, 1e6);
}

TEST(Admission, WorkWaitsForMemoryAlthoughTheWindowHasRoom) {
  Resource resource{.bytes_per_second = 10'000'000};
  Scene scene;
  Client holder(scene.admission, resource, 1, 0);
  holder.change_memory(0, kOptions.max_bytes);
  scene.add(10, resource, 100'000);
  const Client light(scene.admission, resource, 20, 1, 100ms);
  EXPECT_EQ(scene.goodput(), 0);
  EXPECT_TRUE(scene.admission.lacks_memory());
  EXPECT_GT(light.done_bytes, 1'000U);
  holder.change_memory(kOptions.max_bytes, 0);
  EXPECT_GT(scene.goodput(), 9e6);
}

TEST(Admission, ALatencyAboveTheTargetIsNotTakenForAQueue) {
  for (const Duration latency : {110ms, 200ms, 300ms}) {
    for (const std::uint64_t bytes : {5'000U, 500'000U}) {
      Resource resource{.bytes_per_second = 20'000'000, .latency = latency};
      Scene scene;
      scene.add(50, resource, bytes, 50);
      scene.world.run_for(25s);
      EXPECT_GT(scene.goodput(), 18e6) << latency / 1ms << " ms, " << bytes << " bytes";
      resource.latency = 1ms;
      scene.world.run_for(5s);
      EXPECT_LE(scene.admission.window().target() / 1ms, 500);
    }
  }
}

TEST(Admission, DelayedWorkKeepsNobodyOut) {
  Resource limited{.bytes_per_second = 500'000};
  Resource fast{.bytes_per_second = 50'000'000};
  Scene scene;
  std::list<Client> delayed;
  for (int i = 0; i < 100; ++i) delayed.emplace_back(scene.admission, limited, 500'000).is_delayed = true;
  scene.add(3, fast, 500'000);
  scene.world.run_for(2s);
  EXPECT_GT(scene.goodput(), 45e6);
  EXPECT_LT((limited.idle_at - scene.world.now()) / 1s, 110) << "each has only one piece of work in flight";
}

TEST(Admission, WorkThatNeverEndsLeavesTheWindow) {
  Resource hung{.bytes_per_second = 1};
  Resource fast{.bytes_per_second = 50'000'000};
  Scene scene;
  const Client stuck(scene.admission, hung, 1'000'000);
  scene.world.run_for(1ms);
  scene.add(3, fast, 500'000);
  scene.world.run_for(3s);
  EXPECT_GT(scene.goodput(), 45e6);
}

TEST(Admission, ForgetsItsWindowAndItsQueueAfterTheLoad) {
  Resource resource{.bytes_per_second = 100'000'000};
  Scene scene;
  scene.add(50, resource, 500'000);
  scene.world.run_for(3s);
  EXPECT_GT(scene.admission.window().bytes(), 5'000'000u);
  EXPECT_TRUE(scene.admission.queue_since());
  EXPECT_GT(scene.admission.background_pause(limits::kMiB), 50ms);
  scene.clients.clear();
  EXPECT_EQ(scene.admission.in_flight(), 0u);
  scene.world.run_for(10s);
  EXPECT_EQ(scene.admission.window().bytes(), DelayWindow::kFirstBytes);
  EXPECT_FALSE(scene.admission.queue_since());
  EXPECT_EQ(scene.admission.background_pause(limits::kMiB), 0ms);
}

/// Passes each admitted piece on to a second resource, as a leader does to a follower that the quorum does not need.
class LaterStage final : public Admission::Sender {
 public:
  LaterStage(Admission& admission, Resource resource)
      : Sender(admission), loop_(admission.loop()), resource_(resource) {}
  void push() {
    ++backlog;
    on_turn();
  }
  void set_rate(std::uint64_t bytes_per_second) { resource_.bytes_per_second = bytes_per_second; }
  static constexpr std::uint64_t kBytes = 50'000;
  std::size_t backlog = 0;

 private:
  void on_turn() override {
    for (; backlog > 0 && admit(kBytes); --backlog) {
      timers_.push_back(loop_.after(resource_.time_of(kBytes, loop_.now()),
                                    [this, begun = loop_.now()] { finish(kBytes, loop_.now() - begun); }));
    }
  }
  Loop& loop_;
  Resource resource_;
  std::list<Timer> timers_;
};

TEST(Admission, WaitsForAStageThatIsALittleSlowerButNotForOneThatIsMuchSlower) {
  for (const std::uint64_t rate : {9'000'000U, 8'000'000U, 6'000'000U, 3'000'000U, 1'000U}) {
    Resource quorum{.bytes_per_second = 10'000'000};
    Scene scene;
    Admission of_stage(scene.admission.loop(), {.target = 200ms, .max_bytes = kOptions.max_bytes});
    scene.admission.add_stage(of_stage);
    LaterStage stage(of_stage, {.bytes_per_second = rate});
    scene.add(20, quorum, LaterStage::kBytes);
    for (Client& client : scene.clients) client.on_admitted = [&] { stage.push(); };
    scene.world.run_for(3s);
    const double goodput = scene.goodput();
    EXPECT_EQ(scene.admission.follows(of_stage), rate > 5'000'000) << rate;
    if (rate > 5'000'000) {
      EXPECT_NEAR(goodput, static_cast<double>(rate), 5e5);
      EXPECT_LT(stage.backlog, 50u) << rate;
    } else {
      EXPECT_GT(goodput, 9.5e6) << rate;
    }
  }
}

/// Writers fill a quorum. Their work goes on to a stage that is as fast, and to a slower one.
struct TwoStages {
  explicit TwoStages(std::uint64_t slow_rate) : slow(of_slow, {.bytes_per_second = slow_rate}) {
    scene.admission.add_stage(of_slow);
    scene.admission.add_stage(of_fast);
    scene.add(20, quorum, LaterStage::kBytes);
    for (Client& client : scene.clients) {
      client.on_admitted = [this] {
        slow.push();
        fast.push();
      };
    }
  }
  bool has_given_up_slow() const { return scene.admission.has_given_up(of_slow); }

  Resource quorum{.bytes_per_second = 10'000'000};
  Scene scene;
  Admission of_slow{scene.admission.loop(), kOptions};
  Admission of_fast{scene.admission.loop(), kOptions};
  LaterStage slow;
  LaterStage fast{of_fast, quorum};
};

TEST(Admission, GivesUpAStageWithABacklogOnlyIfAnotherIsTwiceAsFast) {
  for (const std::uint64_t rate : {6'000'000U, 4'000'000U}) {
    TwoStages stages(rate);
    stages.slow.backlog = 300;  // keeps the others idle for seconds
    stages.scene.world.run_for(10s);
    EXPECT_EQ(stages.has_given_up_slow(), rate < 5'000'000) << rate;
    EXPECT_EQ(stages.slow.backlog < 50, rate > 5'000'000) << rate;
  }
}

TEST(Admission, WaitsForAStageAgainThatKeepsPaceButCannotCatchUp) {
  TwoStages stages(2'000'000);
  stages.scene.world.run_for(5s);
  ASSERT_TRUE(stages.has_given_up_slow());
  stages.slow.set_rate(9'000'000);
  stages.scene.world.run_for(20s);
  EXPECT_FALSE(stages.has_given_up_slow());
  EXPECT_LT(stages.slow.backlog, 50u);
}

/// Has ever more to send, and asks for all of it.
class Backlog final : public Admission::Sender {
 public:
  using Sender::Sender;
  std::uint64_t bytes = 0;
  void on_turn() override {
    if (bytes > 0 && admit(bytes)) bytes = 0;
  }
};

TEST(Admission, WorkThatGrowsWhileItWaitsDoesNotPassAsSmallWork) {
  Scene scene;
  Backlog sender(scene.admission);
  ASSERT_TRUE(sender.admit(DelayWindow::kFirstBytes));
  ASSERT_FALSE(sender.admit(1'000));
  sender.bytes = 100'000;
  scene.world.run_for(100ms);
  EXPECT_TRUE(sender.is_waiting());
  EXPECT_EQ(scene.admission.in_flight(), DelayWindow::kFirstBytes);
}

TEST(DelayWindow, LosesItsUnusedPartWhenWorkIsLate) {
  DelayWindow window(kOptions);
  while (window.bytes() < 16 * limits::kMiB) window.on_done(window.bytes(), window.bytes(), 1ms);
  window.on_done(1'000, limits::kMiB, 200ms);
  EXPECT_LT(window.bytes(), limits::kMiB);
}

TEST(Admission, MayEndBeforeItsSenders) {
  SimWorld world(1);
  Resource resource{.bytes_per_second = 1'000'000};
  auto admission = std::make_unique<Admission>(world.make_loop("shard"), kOptions);
  Client client(*admission, resource, 1'000'000);
  world.run_for(1ms);
  ASSERT_TRUE(client.is_waiting());
  admission.reset();
  EXPECT_FALSE(client.is_waiting());
  client.finish(1'000'000, 1s);
}

}  // namespace
}  // namespace walrus::io
