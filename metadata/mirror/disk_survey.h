// What the data disks of a host say about its metadata node, while that node does not run.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "common/stop_signal.h"
#include "metadata/mirror/copy_history.h"
#include "metadata/mirror/node_files.h"
#include "proto/mirror.pb.h"

namespace openefs::metadata {

struct SurveyedDisk {
  NodeFiles files;  // the node's, with this disk's directory for the mirror
  bool is_mounted = false;
  bool is_apart = false;  // from the file system of the node's directory
  std::optional<pb::MetadataWitness> witness;
  bool contradicts = false;      // the witness has seen more than the node has
  std::string copy;              // empty: it has no complete one
  std::optional<CopyTail> tail;  // nothing: it could not be read in time
};

class DiskSurvey {
 public:
  // Waits up to `mount_wait_ms` for a disk with a copy to be mounted, and `read_wait_ms` more for
  // the answers. A disk that hangs counts as not mounted, and the destructor waits for it.
  DiskSurvey(const NodeFiles& node, const std::vector<std::string>& data_directories,
             int64_t mount_wait_ms, int64_t read_wait_ms);

  // The configured one is first. Empty: the node has no mirror.
  const std::vector<SurveyedDisk>& disks() const { return disks_; }
  // The disk with the copy that has most. Null: none has a copy.
  const SurveyedDisk* Newest() const;
  // Null: no witness has seen more than the node has.
  const SurveyedDisk* FindContradiction() const;
  // Whether the node has run on since a witness saw a later state of it.
  bool HasForked() const;
  // Of each group, the most that a witness has seen. What the node has done since an older state
  // returned does not count.
  LogPositions WitnessedEnds() const;
  // Whether the node expects a witness, and no disk that could hold one is mounted.
  bool LacksWitness() const;
  // The directories of the data nodes whose disks are not mounted.
  std::vector<std::string> MissingDisks() const;

 private:
  std::vector<SurveyedDisk> disks_;
  StopSignal found_copy_;
  std::vector<std::jthread> readers_;
};

// For a node that starts, before its directory is opened. DATA_LOSS: that directory is empty or
// older than the data disks, or no disk can tell.
absl::Status CheckAgainstWitnesses(const DiskSurvey& survey);

// For a node that starts, before its log is opened. DATA_LOSS: a copy has acknowledged entries that
// the log lacks. A write that only reached a copy is added to the log.
absl::Status CheckAgainstCopies(const DiskSurvey& survey, const NodeKeyPtr& node_key);

}  // namespace openefs::metadata
