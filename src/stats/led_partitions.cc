#include "stats/led_partitions.h"

#include <algorithm>

#include "metadata/scan.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/consumer_groups/inherited_cursors.h"

namespace walrus::stats {
namespace {

/// The most positions whose lag in seconds is looked up. Kafka's groups without members get at most half of them, and
/// inactive ones a tenth.
constexpr std::size_t kMaxAgedPositions = 100'000;

GroupFigures new_row(const std::string& topic, const std::string& name, GroupFigures::Kind kind) {
  GroupFigures row;
  row.set_topic(topic);
  row.set_name(name);
  row.set_kind(kind);
  return row;
}

GroupFigures& row_of(std::map<std::string, GroupFigures>& rows, const std::string& topic, const std::string& name,
                     GroupFigures::Kind kind) {
  const auto [row, is_new] = rows.try_emplace(group_key(topic, name, kind));
  if (is_new) row->second = new_row(topic, name, kind);
  return row->second;
}

/// Most partitions have only the unused shared cursor. This test recognizes it without looking up the partition.
bool is_untouched_cursor(const metadata::Groups::Entry& group) {
  return group.first == metadata::kSharedGroup && group.second.offset == Offset(0) && !group.second.queue;
}

std::uint64_t count_dead(const metadata::View& view, const metadata::PartitionInfo& partition, std::string_view name,
                         const metadata::QueueInfo& queue) {
  if (queue.failures.empty()) return 0;
  const auto settings = metadata::effective_settings(view, partition.topic->name, name, queue.settings);
  return static_cast<std::uint64_t>(
      std::ranges::count_if(queue.failures, [&](const metadata::QueueFailure& one) { return settings.gives_up(one); }));
}

}  // namespace

std::string_view kind_name(GroupFigures::Kind kind) {
  return kind == GroupFigures::KAFKA ? "kafka" : kind == GroupFigures::QUEUE ? "queue" : "cursor";
}

metadata::ConsumerGroupPtr kafka_group_of(const metadata::View& view, const GroupFigures& group) {
  metadata::ConsumerGroupPtr found = metadata::find_consumer_group(view, group.name());
  const bool is_share = found && found->type == metadata::GroupType::kShare;
  return group.kind() == (is_share ? GroupFigures::QUEUE : GroupFigures::KAFKA) ? found : nullptr;
}

std::string group_key(std::string_view topic, std::string_view name, GroupFigures::Kind kind) {
  return std::string(topic).append(" ").append(kind_name(kind)).append(" ").append(name);  // a topic has no blanks
}

void add_share(GroupFigures& sum, const GroupFigures& share) {
  if (share.partitions() > 0) sum.set_inactive(share.inactive() && (sum.inactive() || sum.partitions() == 0));
  sum.set_partitions(sum.partitions() + share.partitions());
  sum.set_partitions_without_offset(sum.partitions_without_offset() + share.partitions_without_offset());
  sum.set_lag_records(sum.lag_records() + share.lag_records());
  sum.set_lag_seconds(std::max(sum.lag_seconds(), share.lag_seconds()));
  sum.set_is_relied_on(sum.is_relied_on() || share.is_relied_on());
  sum.set_leased(sum.leased() + share.leased());
  sum.set_failed(sum.failed() + share.failed());
  sum.set_dead(sum.dead() + share.dead());
  sum.set_dropped(sum.dropped() + share.dropped());
  sum.set_dead_waiting(sum.dead_waiting() + share.dead_waiting());
}

bool is_in_use(std::string_view name, const metadata::GroupInfo& group, const metadata::PartitionInfo& partition) {
  return name != metadata::kSharedGroup || group.offset > partition.start();
}

void LedPartitions::note(broker::OpenSegment segment) {
  const auto [known, is_new] = open_.try_emplace(segment.partition);
  if (is_new || known->second != segment) measured_.reset();
  known->second = std::move(segment);
}

/// The version of the view says less: it also grows with barriers and transactions.
bool LedPartitions::has_changed(const metadata::View& view) const {
  const auto is_same = [](const auto& one, const auto& other) { return &one == &other; };
  return !measured_ || !std::ranges::equal(view.stripes(), measured_->stripes(), is_same);
}

const broker::OpenSegment* LedPartitions::open_segment(const metadata::PartitionInfo& partition) const {
  const auto found = open_.find(partition.id);
  return found != open_.end() && found->second.segment == partition.last().id ? &found->second : nullptr;
}

Offset LedPartitions::end_of(const metadata::PartitionInfo& partition) const {
  const broker::OpenSegment* const open = open_segment(partition);
  return std::max(open != nullptr ? open->end : partition.last().base, partition.start());
}

LedPartitions::Use LedPartitions::use_of(const metadata::ConsumerGroup& group, bool is_inactive) {
  if (is_inactive) return Use::kInactive;
  return group.members > 0 ? Use::kRead : Use::kPaused;
}

void LedPartitions::add_lag(GroupFigures& row, const metadata::PartitionInfo& partition, Offset position,
                            std::uint64_t lag, Use use) {
  row.set_inactive(use == Use::kInactive && (row.inactive() || row.partitions() == 0));
  row.set_partitions(row.partitions() + 1);
  row.set_lag_records(row.lag_records() + lag);
  if (lag > 0) add_age(row, partition, position, use);
}

bool LedPartitions::add_age(GroupFigures& row, const metadata::PartitionInfo& partition, Offset position, Use use) {
  const std::size_t divisor = use == Use::kInactive ? 10 : 2;
  if (aged_ >= (use == Use::kRead ? kMaxAgedPositions : kMaxAgedPositions / divisor)) return false;
  ++aged_;
  const Offset first = std::max({position, partition.start(), partition.readable_start()});
  RecordAges::Known& known = ages_.ask(partition, group_key({}, row.name(), row.kind()), first);
  lagging_[group_key(row.topic(), row.name(), row.kind())].push_back(&known);
  row.set_lag_seconds(std::max(row.lag_seconds(), ages_.seconds(known)));
  return true;
}

bool LedPartitions::add_text_groups(GroupRows& rows, const metadata::View& view, const metadata::Groups& groups,
                                    const metadata::PartitionInfo& partition) {
  bool any = false;
  for (const auto& [name, group] : groups) {
    const metadata::ConsumerGroupPtr shared =
        group.of_share_group() ? metadata::find_consumer_group(view, name) : nullptr;
    const Use use = shared ? use_of(*shared, inactivity_.covers(*shared, group)) : Use::kRead;
    if (group.queue) {
      GroupFigures& listed = row_of(rows, partition.topic->name, name, GroupFigures::QUEUE);
      if (listed.partitions() == 0) listed.set_inactive(use == Use::kInactive);
    }
    if (partition.last().leader != self_ || !is_in_use(name, group, partition)) continue;
    if (metadata::inherited_cursor(view, partition, name) != nullptr) continue;  // see add_kafka_group()
    any = true;
    GroupFigures& row =
        row_of(rows, partition.topic->name, name, group.queue ? GroupFigures::QUEUE : GroupFigures::CURSOR);
    add_lag(row, partition, group.offset, metadata::lag_of(group, partition.start(), end_of(partition)), use);
    if (group.active_minutes >= metadata::GroupInfo::kMinutesOfUse) row.set_is_relied_on(true);
    if (!group.queue) continue;
    row.set_failed(row.failed() + group.queue->failures.size());
    row.set_dead_waiting(row.dead_waiting() + count_dead(view, partition, name, *group.queue));
    const broker::OpenSegment* const open = open_segment(partition);
    if (open != nullptr && open->leases.contains(name)) row.set_leased(row.leased() + open->leases.at(name));
  }
  return any;
}

const LedPartitions::LedOfTopic& LedPartitions::led_of(Sums& sums, const metadata::View& view,
                                                       const metadata::TopicInfo& topic) const {
  const auto [entry, is_new] = sums.led.try_emplace(topic.id);
  LedOfTopic& led = entry->second;
  for (std::uint32_t index = 0; is_new && index < topic.partitions; ++index) {
    metadata::PartitionPtr partition = view.find_partition(topic, index);
    if (partition->last().leader != self_) continue;
    sums.with_groups.insert(partition->id);
    const std::uint64_t records = end_of(*partition) - partition->start();
    ++led.partitions;
    led.records += records;
    if (records > 0) led.with_records.push_back(std::move(partition));
  }
  return led;
}

/// Computes the lag by subtraction, since many groups may each lack most offsets of a large topic.
void LedPartitions::add_partitions_without_offset(const LedOfTopic& led, const metadata::ConsumerGroup& group,
                                                  PartitionId topic, GroupInTopic& to) {
  const Use use = use_of(group, inactivity_.covers(group, topic, nullptr));
  if (to.row.partitions() == 0) to.row.set_inactive(use == Use::kInactive);
  to.row.set_partitions_without_offset(led.partitions - to.row.partitions());
  to.row.set_partitions(led.partitions);
  to.row.set_lag_records(to.row.lag_records() + led.records - std::min(led.records, to.records));
  for (const metadata::PartitionPtr& partition : led.with_records) {
    const metadata::ConsumerPosition* const position = group.positions.find(partition->id);
    if (position != nullptr && position->has_offset()) continue;
    if (!add_age(to.row, *partition, partition->start(), use)) break;
  }
}

void LedPartitions::count_cursors(Sums& sums, const metadata::Groups& groups,
                                  const metadata::PartitionInfo& partition) const {
  for (const auto& [name, group] : groups) {
    if (name == metadata::kSharedGroup) continue;  // see is_in_use()
    CursorInTopic& cursor = sums.cursors[{partition.topic->id, name}];
    if (group.queue) cursor.kind = GroupFigures::QUEUE;
    cursor.of_share_group = cursor.of_share_group || group.of_share_group();
    ++cursor.partitions;
    if (partition.last().leader != self_) continue;
    ++cursor.led;
    cursor.records += end_of(partition) - partition.start();
  }
}

std::size_t LedPartitions::add_unread_partitions(Sums& sums, const metadata::View& view, const CursorKey& key,
                                                 const CursorInTopic& cursor) {
  const metadata::TopicPtr topic = view.find_topic(key.first);
  if (!topic || cursor.of_share_group || cursor.partitions >= topic->partitions) return 1;
  const std::string name(key.second);
  const metadata::ConsumerGroupPtr heir = metadata::find_consumer_group(view, name);
  if (heir && cursor.kind == GroupFigures::CURSOR && metadata::inherits_cursors(view, *heir, *topic)) return 1;
  std::size_t entries = sums.led.contains(topic->id) ? 1 : topic->partitions;
  const LedOfTopic& led = led_of(sums, view, *topic);
  if (led.partitions <= cursor.led) return entries;
  GroupFigures& row = row_of(sums.text_groups, topic->name, name, cursor.kind);
  row.set_partitions_without_offset(led.partitions - cursor.led);
  row.set_partitions(row.partitions() + row.partitions_without_offset());
  row.set_lag_records(row.lag_records() + led.records - std::min(led.records, cursor.records));
  for (const metadata::PartitionPtr& partition : led.with_records) {
    ++entries;
    if (!view.groups(*partition)->contains(name) && !add_age(row, *partition, partition->start(), Use::kRead)) break;
  }
  return entries;
}

void LedPartitions::add_kafka_group(Sums& sums, const metadata::View& view, const std::string& name,
                                    const metadata::ConsumerGroup& group) {
  const bool is_share = group.type == metadata::GroupType::kShare;
  const GroupFigures::Kind kind = is_share ? GroupFigures::QUEUE : GroupFigures::KAFKA;
  if (group.topics->empty() && group.members > 0 && group.coordinator == self_) {
    sums.groups.add(new_row({}, name, kind));
  }
  std::map<PartitionId, GroupInTopic> topics;
  for (const PartitionId id : *group.topics) {
    const metadata::TopicPtr topic = view.find_topic(id);
    if (topic && is_share && group.members > 0) row_of(sums.text_groups, topic->name, name, kind);
    if (topic) topics[id].row = new_row(topic->name, name, GroupFigures::KAFKA);
  }
  const auto add_offset = [&](const metadata::PartitionPtr& partition, Offset offset,
                              const metadata::ConsumerPosition* position) {
    GroupInTopic& in_topic = topics[partition->topic->id];
    ++in_topic.offsets;
    if (partition->last().leader != self_) return;
    sums.with_groups.insert(partition->id);
    const Offset end = end_of(*partition);
    in_topic.records += end - partition->start();
    add_lag(in_topic.row, *partition, offset, metadata::lag_of({.offset = offset}, partition->start(), end),
            use_of(group, inactivity_.covers(group, partition->topic->id, position)));
  };
  group.positions.each([&](const metadata::ConsumerPosition& position) {
    const metadata::PartitionPtr partition = view.find_partition(position.partition);
    if (partition && position.has_offset()) add_offset(partition, position.offset, &position);
  });
  for (auto& [id, in_topic] : topics) {
    const metadata::TopicPtr topic = view.find_topic(id);
    const bool inherits = in_topic.offsets == 0 && metadata::inherits_cursors(view, group, *topic);
    for (std::uint32_t index = 0; inherits && index < topic->partitions; ++index) {
      const metadata::PartitionPtr partition = view.find_partition(*topic, index);
      if (const auto* cursor = metadata::heritable_cursor(view, *partition, name)) {
        add_offset(partition, cursor->offset, nullptr);
      }
    }
    if (in_topic.offsets < topic->partitions && group.reads_all_partitions_of(id)) {
      const LedOfTopic& led = led_of(sums, view, *topic);
      if (inherits && in_topic.offsets > 0) {
        LedOfTopic rest = led;  // so that only partitions without a cursor get the age of their first record
        std::erase_if(rest.with_records,
                      [&](const auto& one) { return metadata::heritable_cursor(view, *one, name) != nullptr; });
        add_partitions_without_offset(rest, group, id, in_topic);
      } else {
        add_partitions_without_offset(led, group, id, in_topic);
      }
    }
    if (in_topic.row.partitions() > 0) sums.groups.add(std::move(in_topic.row));
  }
}

std::size_t LedPartitions::add_stripe(Sums& sums, const metadata::View& view, const metadata::View::Stripe& stripe) {
  std::size_t entries = stripe.partitions.size();
  for (const auto& [id, of_partition] : stripe.groups) {
    if (std::ranges::all_of(*of_partition, is_untouched_cursor)) continue;
    entries += of_partition->size();
    const metadata::PartitionPtr partition = view.find_partition(id);
    if (!partition) continue;
    if (add_text_groups(sums.text_groups, view, *of_partition, *partition)) sums.with_groups.insert(id);
    count_cursors(sums, *of_partition, *partition);
  }
  for (const auto& [name, partition] : stripe.partitions) {
    if (partition->last().leader != self_) continue;
    ++sums.figures.partitions;
    const broker::OpenSegment* const open = open_segment(*partition);
    if (open == nullptr) sums.figures.unknown.push_back(partition);
    const std::uint64_t bytes = (open != nullptr ? open->bytes : 0) + partition->segments.bytes();
    if (bytes == 0) continue;
    TopicFigures& topic = sums.topics[partition->topic->id];
    topic.set_name(partition->topic->name);
    topic.set_bytes(topic.bytes() + bytes);
    topic.set_records(topic.records() + (end_of(*partition) - partition->start()));
  }
  for (const auto& [name, group] : stripe.consumer_groups) {
    entries += 1 + group->positions.size() + group->topics->size();
    add_kafka_group(sums, view, name, *group);
  }
  return entries;
}

io::Flow<LedPartitions::Figures> LedPartitions::measure(io::Loop& loop, metadata::ViewPtr view,
                                                        metadata::Version inactive_up_to) {
  inactivity_ = {inactive_up_to, loop.wall_ms()};
  std::erase_if(open_, [&](const auto& entry) {
    const metadata::PartitionPtr partition = view->find_partition(entry.first);
    return !partition || partition->last().id > entry.second.segment;
  });
  measured_ = view;
  lagging_.clear();
  aged_ = 0;
  Sums sums;
  const std::size_t entries = co_await metadata::scan_in_steps(
      loop, metadata::View::kStripes, [&](std::size_t i) { return add_stripe(sums, *view, view->stripe(i)); });
  const std::size_t unread = co_await metadata::scan_in_steps(loop, sums.cursors.size(), [&](std::size_t) {
    const auto cursor = sums.cursors.extract(sums.cursors.begin());
    return add_unread_partitions(sums, *view, cursor.key(), cursor.mapped());
  });
  sums.figures.entries = entries + unread;
  GroupRows& rows = sums.text_groups;
  std::erase_if(dead_letters_, [&](const auto& entry) { return !rows.contains(entry.first); });
  for (const auto& [key, count] : dead_letters_) {
    rows[key].set_dead(count.all);
    rows[key].set_dropped(count.dropped);
  }
  co_await metadata::scan_in_steps(loop, rows.size(), [&](std::size_t) {
    sums.groups.add(std::move(rows.extract(rows.begin()).mapped()));
    return 1;
  });
  ages_.forget_unasked();
  co_return finish(std::move(sums));
}

LedPartitions::Figures LedPartitions::finish(Sums sums) {
  Figures& figures = sums.figures;
  figures.groups = sums.groups.take();
  figures.groups_with_partitions = sums.groups.with_partitions();
  figures.queues = sums.groups.queues();
  for (auto& [id, row] : sums.topics) figures.topics.push_back(std::move(row));
  std::ranges::sort(figures.topics, std::greater(), &TopicFigures::bytes);
  const auto without_groups =
      std::ranges::partition(figures.unknown, [&](const auto& one) { return sums.with_groups.contains(one->id); });
  figures.unknown_with_groups = figures.unknown.size() - without_groups.size();
  return std::move(figures);
}

void LedPartitions::update_ages(Figures& figures) {
  for (GroupFigures& group : figures.groups) {
    const auto lagging = lagging_.find(group_key(group.topic(), group.name(), group.kind()));
    if (lagging == lagging_.end()) continue;
    double seconds = 0;
    for (RecordAges::Known* known : lagging->second) seconds = std::max(seconds, ages_.seconds(*known));
    group.set_lag_seconds(seconds);
  }
  // All ages grow alike, so the order seldom changes.
  if (!std::ranges::is_sorted(figures.groups, lags_more)) std::ranges::sort(figures.groups, lags_more);
}

}  // namespace walrus::stats
