// Where `openefs cluster mirror` puts a single host's mirror, and what that takes. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "proto/metadata.pb.h"

namespace openefs {

struct MirrorDisk {
  std::string data_dir;  // of its data node
  std::string mirror_dir;
  bool holds_metadata = false;  // it may fail together with the node's own directory
};

struct MirrorFacts {
  pb::MetadataNodeStatus node;  // as the running node describes itself
  std::string metadata_dir;
  std::string configured;  // its mirror_dir
  std::vector<MirrorDisk> disks;
  std::string best_other;  // the directory that ChooseMirrorDirectory prefers to the present one
  std::map<std::string, uint64_t> volume_ids;  // beneath those directories and the present one
};

struct MirrorPlan {
  std::string directory;
  bool configures = false;
  bool restarts = false;
};

// `disk` is a canonical mount point; empty: any that works. FAILED_PRECONDITION: the node needs no
// mirror, or this one would be worse than the present one. UNAVAILABLE: the node does not serve.
absl::StatusOr<MirrorPlan> PlanMirror(const MirrorFacts& facts, const std::string& disk);

}  // namespace openefs
