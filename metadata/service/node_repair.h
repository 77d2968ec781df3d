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
#include "metadata/mirror/node_files.h"

namespace openefs::metadata {

class NodeRepair {
 public:
  // Reads everything and changes nothing. ALREADY_EXISTS: the node is running. `salvage` allows
  // giving up the unreadable rows of a store, or else taking a mirror that lacks entries.
  static absl::StatusOr<NodeRepair> Examine(NodeFiles files, bool salvage);

  // For people. Empty: nothing is wrong that Run could mend.
  const std::vector<std::string>& problems() const { return problems_; }
  bool has_peers() const { return has_peers_; }
  // Whether the disk that is configured for the mirror is not there.
  bool lacks_mirror_disk() const;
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
  absl::Status ExamineStores();
  absl::Status ExamineLog();
  bool HasGapAfterMirror(GroupId group) const;

  absl::Status RestoreIdentity();
  absl::Status RestoreFromMirror(GroupId group);
  absl::Status ReplaceDamagedStore(GroupId group, Outcome* outcome);
  absl::Status Salvage(GroupId group, Outcome* outcome);
  absl::Status RebuildLog(Outcome* outcome);
  // Why the log cannot continue the stores. OK: it can.
  absl::Status CheckLog() const;
  std::string NameOf(FileSystemId fs) const;

  NodeFiles files_;
  bool salvage_;
  std::unique_ptr<StoreDirectory> lock_;  // null: the file STORE is unusable
  std::string copy_;                      // of the mirror; empty: there is no usable one
  StoreKeys keys_;
  bool has_peers_ = false;
  std::vector<GroupId> groups_;

  std::vector<std::string> problems_;
  bool is_lost_ = false;  // the directory is empty, or has been formatted anew
  std::vector<std::string> bad_files_;
  std::map<GroupId, uint64_t> applied_;  // of the intact stores
  std::set<GroupId> to_delete_;
};

}  // namespace openefs::metadata
