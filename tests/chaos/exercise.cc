#include "tests/chaos/exercise.h"

#include <csignal>
#include <fstream>
#include <memory>
#include <stdexcept>
#include <thread>

#include "tests/chaos/disk_filler.h"
#include "tests/harness/stalled_disk.h"

namespace walrus::chaos {
namespace {

using namespace std::chrono_literals;
using Id = std::uint64_t;
namespace fs = std::filesystem;

fs::path beside(FaultyCluster& cluster, Id node, const char* ending) { return cluster.folder_of(node) += ending; }

void start(FaultyCluster& cluster, Id node) { cluster.start(node); }

void wipe(FaultyCluster& cluster, Id node) {
  cluster.kill_hard(node);
  cluster.wipe(node);
}

void give_small_disk(FaultyCluster& cluster, Id node) {
  const std::string wrong = mount_small_disk(cluster.folder_of(node), 1 << 30);
  if (!wrong.empty()) throw std::runtime_error(wrong);
}

void give_switched_disk(FaultyCluster& cluster, Id node) {
  cluster.node(node).options().environment = test::switched_disk({.slow = beside(cluster, node, ".slow")});
}

void take_snapshot(FaultyCluster& cluster, Id node) {
  cluster.pause(node);
  std::this_thread::sleep_for(20ms);  // the kernel ends the writes that it has been given
  fs::copy(cluster.folder_of(node), beside(cluster, node, ".snapshot"), fs::copy_options::recursive);
  cluster.resume(node);
}

void start_from_snapshot(FaultyCluster& cluster, Id node) {
  cluster.kill_hard(node);
  fs::remove_all(cluster.folder_of(node));
  fs::rename(beside(cluster, node, ".snapshot"), cluster.folder_of(node));
  cluster.start(node);
}

/// The process runs for 3 ms in each 100, as under a quota.
Exercise slow_processor() {
  const auto throttle = std::make_shared<std::jthread>();
  const auto run = [](const std::stop_token& stop, pid_t pid) {
    while (!stop.stop_requested()) {
      ::kill(pid, SIGSTOP);
      std::this_thread::sleep_for(97ms);
      ::kill(pid, SIGCONT);
      std::this_thread::sleep_for(3ms);
    }
  };
  return {.name = "slow-cpu",
          .begin = [=](FaultyCluster& cluster, Id node) { *throttle = std::jthread(run, cluster.node(node).pid()); },
          .end = [=](FaultyCluster&, Id) { *throttle = {}; }};
}

void deafen(FaultyCluster& cluster, Id node) {
  for (const Id other : cluster.ids()) cluster.rules().set(other, node, {.stalled = true});
}

void mute(FaultyCluster& cluster, Id node) {
  for (const Id other : cluster.ids()) cluster.rules().set(node, other, {.stalled = true});
}

void heal(FaultyCluster& cluster, Id /*node*/) { cluster.rules().heal_all(); }

}  // namespace

const std::vector<Exercise>& exercises() {
  static const std::vector<Exercise> all = {
      {.name = "stop", .begin = &FaultyCluster::stop, .end = start},
      {.name = "kill", .begin = &FaultyCluster::kill_hard, .end = start},
      {.name = "wipe", .begin = wipe, .end = start},
      {.name = "freeze", .begin = &FaultyCluster::pause, .end = &FaultyCluster::resume},
      {.name = "old-directory", .prepare = take_snapshot, .begin = start_from_snapshot, .end = heal},
      {.name = "full-disk",
       .set_up = give_small_disk,
       .begin = [](FaultyCluster& cluster, Id node) { fill_up(cluster.folder_of(node) / "ballast"); },
       .end = [](FaultyCluster& cluster, Id node) { fs::remove(cluster.folder_of(node) / "ballast"); },
       .mounts = true},
      {.name = "slow-disk",
       .set_up = give_switched_disk,
       .begin = [](FaultyCluster& cluster, Id node) { std::ofstream(beside(cluster, node, ".slow")).put('\n'); },
       .end = [](FaultyCluster& cluster, Id node) { fs::remove(beside(cluster, node, ".slow")); }},
      slow_processor(),
      {.name = "deaf", .begin = deafen, .end = heal},
      {.name = "mute", .begin = mute, .end = heal},
  };
  return all;
}

}  // namespace walrus::chaos
