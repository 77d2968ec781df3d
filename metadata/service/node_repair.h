// Makes the directory of a stopped metadata node usable again, from its mirror and from what can
// still be read. What is replaced is set aside. Only a store that the mirror replaces in full is
// deleted, if the disk cannot hold both. Every step can be repeated.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/store_directory.h"
#include "metadata/kv/rocks_kv.h"
#include "metadata/mirror/disk_survey.h"
#include "metadata/mirror/node_files.h"

namespace openefs::metadata {

class NodeRepair {
 public:
  // Reads everything, and changes nothing but the mirror's bytes that its parity restores.
  // ALREADY_EXISTS: the node is running. `salvage` allows giving up the unreadable rows of a store,
  // or else taking a mirror that lacks entries.
  static absl::StatusOr<NodeRepair> Examine(NodeFiles files,
                                            const std::vector<std::string>& data_directories,
                                            bool salvage);

  // For people. Empty: nothing is wrong that Run could mend.
  const std::vector<std::string>& problems() const { return problems_; }
  bool has_peers() const { return has_peers_; }
  // Why Run may give up changes that a disk still has, and what to do instead. Empty: it does not.
  const std::string& objection() const { return objection_; }
  // These two give a sentence.
  std::string DescribeMirror() const;
  std::string DescribeDamagedFiles() const;

  struct Outcome {
    std::vector<std::string> lines;  // what was done and what is lost, for people
    std::set<GroupId> to_recover;    // they may have lost entries, and need OfflineRecovery
  };
  // Gives the directory's lock back. `outcome` is filled also if it fails.
  absl::Status Run(Outcome* outcome) &&;

 private:
  NodeRepair(NodeFiles files, bool salvage) : files_(std::move(files)), salvage_(salvage) {}

  void ExamineIdentity();
  void ExamineHistory(const DiskSurvey& survey);
  void ExamineMissingChanges(const DiskSurvey& survey);
  void GiveUpDirectory(std::string problem);
  absl::Status ExamineStores();
  absl::Status ExamineLog();
  bool HasGapAfterMirror(GroupId group) const;
  // Other voters may have what this node has lost, and it rebuilds from them by itself.
  bool LeavesRepairToPeers() const { return has_peers_ && copy_.empty() && !is_outdated_; }

  absl::Status RestoreIdentity();
  absl::Status RestoreFromMirror(GroupId group);
  absl::Status ReplaceDamagedStore(GroupId group, Outcome* outcome);
  absl::Status Salvage(const std::string& store, GroupId group, Outcome* outcome);
  absl::Status RebuildLog(Outcome* outcome);
  absl::Status LeaveHistory();
  // Why the log cannot continue the stores. OK: it can.
  absl::Status CheckLog() const;
  std::string NameOf(FileSystemId fs) const;

  NodeFiles files_;
  bool salvage_;
  std::unique_ptr<StoreDirectory> lock_;  // null: the file STORE is unusable
  std::string copy_;                      // of the mirror; empty: there is no usable one
  LogPositions mirrored_;                 // the ends of that copy
  int64_t witnessed_ms_ = 0;              // the newest stamp on the data disks
  StoreKeys keys_;
  bool has_peers_ = false;
  std::vector<GroupId> groups_;

  std::vector<std::string> problems_;
  std::string objection_;
  bool is_lost_ = false;      // the directory is empty, formatted anew, or older than the mirror
  bool is_outdated_ = false;  // the data disks have seen a later state, or may have
  std::vector<std::string> bad_files_;
  std::map<GroupId, uint64_t> applied_;  // of the intact stores
  std::set<GroupId> to_delete_;
};

}  // namespace openefs::metadata
