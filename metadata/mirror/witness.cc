#include "metadata/mirror/witness.h"

#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/checksummed_file.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/return_if_error.h"
#include "metadata/mirror/mirror_copy.h"
#include "replication/node/rebuild/disk_history.h"

namespace openefs::metadata {
namespace {

std::string WitnessPathOf(const NodeFiles& node) { return node.mirror_directory + "/WITNESS"; }
std::string ExpectationPathOf(const NodeFiles& node) { return node.directory + "/WITNESSED"; }

}  // namespace

// The file STORE is only read, since its data node may be about to take the lock.
bool HasMirrorDisk(const NodeFiles& node) {
  const auto store =
      ReadSmallFile(std::filesystem::path(node.mirror_directory).parent_path() / "STORE");
  if (absl::IsNotFound(store.status())) return FileExists(node.mirror_directory);
  return absl::StrContains(store.value_or(""), node.Owner("").at("cluster")) ||
         ReadWitness(node).has_value();
}

std::optional<pb::MetadataWitness> ReadWitness(const NodeFiles& node) {
  pb::MetadataWitness witness;
  if (!ReadChecksummedFile(WitnessPathOf(node), &witness).ok() ||
      witness.cluster_id() != node.cluster_id || witness.node_id() != node.node_id)
    return std::nullopt;
  return witness;
}

absl::Status WriteWitness(const NodeFiles& node, const pb::MetadataWitness& witness) {
  if (!FileExists(node.mirror_directory))
    OPENEFS_RETURN_IF_ERROR(CreateDirectoryDurably(node.mirror_directory));
  return WriteChecksummedFile(WitnessPathOf(node), witness);
}

// Once others vote, they may have replaced this replica by a new one. A damaged IDENTITY says
// nothing about the age of its directory. A later recovery stands, also one of release 0.3.0.
bool HasSeenMore(const pb::MetadataWitness& witness, const NodeFiles& node) {
  const auto identity = ReadIdentity(node.directory, node.node_id);
  if (identity == nullptr) return false;
  if (identity->incarnation() != witness.incarnation()) return !witness.is_retired();
  const pb::GroupRebuild* const mark = identity->FindRebuild(kSystemGroup);
  if (mark != nullptr && mark->life() > witness.life()) return false;
  const replication::DiskHistory history(LogDirectoryIn(node.directory), SystemClock::Get());
  return history.Find(witness.stamp()) == replication::DiskHistory::Finding::kLost;
}

absl::Status OutdatedError(const NodeFiles& node) {
  return absl::DataLossError(absl::StrCat(node.directory, " is older than its data disks: ",
                                          node.mirror_directory, " has seen a later state"));
}

bool ExpectsWitness(const NodeFiles& node) { return FileExists(ExpectationPathOf(node)); }

absl::Status SetExpectsWitness(const NodeFiles& node, bool expects) {
  if (expects == ExpectsWitness(node)) return absl::OkStatus();
  if (expects) return WriteFileDurably(ExpectationPathOf(node), "");
  OPENEFS_RETURN_IF_ERROR(PosixFileSystem()->Remove(ExpectationPathOf(node)));
  return SyncDirectory(node.directory);
}

}  // namespace openefs::metadata
