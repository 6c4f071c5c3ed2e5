// The parts of recover() (shard_store.h). A WalRecovery empties the WAL of one shard. A SegmentReplay completes one
// segment file from the WAL.
//
// Happy path:
//   1. The WAL's groups are read in order. Each batch is written to its segment file, at the position in its entry.
//   2. Each of these files is checked from the last index entry before the first batch replayed, its index is
//      completed, and it is synced.
//   3. The promises and the lengths of the segments go to the node's files.
//   4. A new checkpoint says that the WAL is empty.
// Until the checkpoint is durable a second run does the same again, so recovery may be killed anywhere.
//
// What it finds, and does:
//   a torn tail of the WAL          cuts it; counted in torn_bytes_cut
//   a torn end of a segment file that was not synced, after a reference or with a weaker policy (sync_policy.h)
//                                   cuts it at the first batch that is not whole; counted in torn_bytes_cut
//   a checkpoint that is damaged, missing or outdated
//                                   reports it, and takes the copy in the shard's witness
//   durable groups are missing in the WAL, or a file of it is missing, short or unreadable at its end
//                                   reports them and moves the WAL files to quarantine/; open segments, which
//                                   may have lost records, are marked suspect, and promises count as lost
//   missing or damaged batches in a segment
//                                   reports file, position and offsets, and marks the segment suspect; it is not cut
//   bytes after a segment's end that are no batch
//                                   moves them to quarantine/ (zeros are just cut)
//   entries of a segment whose file is gone
//                                   drops them if the WAL says that it was removed. Otherwise its batches go to
//                                   quarantine/, and its length says that records are missing
//   a file of promises that cannot be read
//                                   reports it and moves it to quarantine/; its promises are lost (promise_table.h)
//
// Blocking; any one thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "io/file.h"
#include "storage/lengths/node_lengths.h"
#include "storage/promises/node_promises.h"
#include "storage/segment/segment_scan.h"
#include "storage/shard_store.h"
#include "storage/wal/wal_reader.h"

namespace walrus::storage {

/// The shards that have a WAL or a WAL's witness.
Result<std::vector<std::uint64_t>> list_wals(io::Disk& disk, const std::string& directory);

class SegmentReplay {
 public:
  SegmentReplay(io::Disk& disk, const std::string& directory, SegmentKey key, Offset base);

  /// Adds a batch of the WAL that belongs at `position`. It is written once enough batches are gathered. kCorrupt when
  /// earlier batches are missing, unless they may have been in lost groups of the WAL.
  Status add(std::uint64_t position, std::string_view batch, bool lost_groups);
  Status write_gathered();
  /// The file must be whole up to `position`, and may have a torn end after that. kCorrupt when it is shorter.
  Status add_reference(std::uint64_t position, bool lost_groups);
  /// Drops the batches from `position` on. False when the file ends before `position`, so that batches are missing.
  Result<bool> truncate(std::uint64_t position, bool lost_groups);
  std::size_t gathered() const { return gathered_.size(); }
  /// Deletes the files: the WAL says that the segment was removed here.
  Status remove();
  /// Checks, indexes and syncs the file. `lost_groups`: the WAL has lost groups that may have held more of the segment.
  /// `unsynced`: a torn end after the last batch replayed is no damage, since it was perhaps not synced.
  /// If `to_sync` is given and the index needs no change, the file's path may be added there instead of being synced.
  Status finish(bool lost_groups, bool unsynced, RecoveryReport& report, std::vector<std::string>* to_sync);
  /// Cuts the torn end of a file that the WAL has no entries of.
  Status cut_unsynced(RecoveryReport& report);
  /// For a file that the WAL has no entries of: marks it suspect unless it is sealed and whole, since the lost groups
  /// may have held more of it.
  Status suspect_loss(RecoveryReport& report);
  /// The WAL has entries of the segment, but its file is gone: nothing is written.
  bool orphaned() const { return orphaned_; }

 private:
  Status find_size(std::uint64_t position, bool lost_groups);
  Status mark_suspect(const std::string& why, RecoveryReport& report);
  Status cut_tail(io::File& data_file, std::uint64_t from, std::uint64_t size, RecoveryReport& report);
  Status walk_damage(io::File& data_file, ScanEnd scan, std::uint64_t size, RecoveryReport& report);

  io::Disk& disk_;
  const std::string& directory_;
  const SegmentKey key_;
  const Offset base_;
  const std::string data_path_;

  bool size_known_ = false;
  bool orphaned_ = false;
  bool was_empty_ = false;   // the file was empty or missing before the replay
  bool referenced_ = false;  // a run that bypassed the WAL may follow end_
  std::uint64_t size_ = 0;   // of the file, gathered batches included
  bool replayed_ = false;    // the file is to be checked, from first_ on
  std::uint64_t first_ = 0;  // the lowest position replayed since the last reference
  std::uint64_t end_ = 0;    // the end of the last batch replayed or referenced
  bool truncated_ = false;
  bool written_ = false;           // write_gathered() has written to the file
  std::string gathered_;           // batches to be written, one after the other
  std::uint64_t gathered_at_ = 0;  // their position in the file
};

class WalRecovery {
 public:
  WalRecovery(io::Disk& disk, const std::string& directory, std::uint64_t shard, NodePromises& promises,
              NodeLengths& lengths, RecoveryReport& report);
  Status run();

 private:
  Status replay_wal(const wal::Survey& survey, const wal::Plan& plan);
  Status replay_entry(const wal::EntryView& entry, bool lost_groups);
  Status replay_to_file(const wal::EntryView& entry, bool lost_groups);
  Status note_changed(PartitionId partition);
  Status limit_memory();
  Status keep_orphaned_batches(const wal::Survey& survey, const wal::Plan& plan);
  Status finish_segments(bool lost_groups, bool unsynced);
  Status finish_files(bool lost_groups, bool unsynced, std::vector<std::string>* to_sync);
  Status cut_unsynced();
  Status mark_others_suspect();
  Status quarantine(const wal::Survey& survey);

  io::Disk& disk_;
  const std::string& directory_;
  const std::string wal_directory_;
  const std::uint64_t shard_;
  NodePromises& promises_;
  NodeLengths& lengths_;
  RecoveryReport& report_;
  std::map<SegmentKey, SegmentReplay> segments_;
  // Segments of which nothing more is replayed, and why. A later removal or truncation in the WAL clears the entry: it
  // explains the missing batches, since the file was then already written anew, or truncated.
  std::map<SegmentKey, std::string> refused_;
  std::set<SegmentKey> orphaned_;  // see SegmentReplay::orphaned()
  std::set<std::string> changed_directories_;
  std::size_t gathered_ = 0;
};

}  // namespace walrus::storage
