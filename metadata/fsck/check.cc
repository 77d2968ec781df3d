#include "metadata/fsck/check.h"

#include <algorithm>

#include "metadata/fsck/blob_table.h"
#include "metadata/fsck/namespace_check.h"
#include "metadata/fsck/quota_check.h"
#include "metadata/fsck/reporter.h"
#include "metadata/fsck/row_form.h"
#include "metadata/fsck/snapshot_check.h"
#include "metadata/fsck/state_check.h"
#include "metadata/state/residence.h"
#include "proto/cluster.pb.h"

namespace openefs::metadata {
namespace {

// Every row by itself. Gives the file systems that have rows, in order.
std::vector<FileSystemId> CheckForms(const KvSnapshot& snapshot, Reporter* reporter) {
  std::vector<FileSystemId> file_systems;
  // From the empty key to one that no file system id reaches.
  auto it = snapshot.Scan("", std::string(9, '\xff'));
  for (; it->Valid() && reporter->Row(); it->Next()) {
    const std::string fault = FaultOfRow(it->Key(), it->Value());
    if (!fault.empty()) reporter->Problem(fault);
    if (it->Key().size() < 8) continue;
    const FileSystemId fs = KeyReader(it->Key()).U64();
    const bool known = !file_systems.empty() && file_systems.back() == fs;
    if (fs != keys::kClusterWide && !known) file_systems.push_back(fs);
  }
  return file_systems;
}

// `file_systems`: those that have rows, in order.
void CheckResidences(const KvSnapshot& snapshot, const std::vector<FileSystemId>& file_systems,
                     Reporter* reporter) {
  SoundRows rows(snapshot, keys::kClusterWide, KeyTag::kResidence);
  for (; rows.Valid() && reporter->Row(); rows.Next()) {
    reporter->has_migrations = true;
    const FileSystemId fs = rows.Key().U64();
    pb::Residence residence;
    if (!ParseRecord(rows.Value(), &residence) || IsWhole(residence.state())) continue;
    if (HasKey(snapshot, keys::Transfer(fs))) {
      reporter->partial.insert(fs);
    } else if (std::binary_search(file_systems.begin(), file_systems.end(), fs)) {
      reporter->Problem("fs ", absl::Hex(fs), " has migrated to another group and left rows");
    }
  }
  reporter->report.partial_file_systems = reporter->partial.size();
}

void CheckCluster(const KvSnapshot& snapshot, Reporter* reporter) {
  SoundRows groups(snapshot, keys::kClusterWide, KeyTag::kPlacementGroup);
  for (; groups.Valid() && reporter->Row(); groups.Next()) {
    pb::PlacementGroup group;
    if (!ParseRecord(groups.Value(), &group)) continue;
    if (group.id() != groups.Key().U32()) {
      reporter->Problem("placement group ", group.id(), " is stored under another number");
    }
    for (const uint32_t node : group.node_ids()) {
      const bool is_vacant = node == 0;  // until the slot is rebuilt
      if (is_vacant || HasKey(snapshot, keys::Node(node))) continue;
      reporter->Problem("placement group ", group.id(), " is on node ", node,
                        ", which does not exist");
    }
  }
  SoundRows nodes(snapshot, keys::kClusterWide, KeyTag::kNode);
  if (nodes.Valid() && !HasKey(snapshot, keys::ClusterMap())) {
    reporter->Problem("there are data nodes and no cluster map");
  }
}

void CheckMergeQueue(const KvSnapshot& snapshot, Reporter* reporter) {
  SoundRows rows(snapshot, keys::kClusterWide, KeyTag::kMergeQueue);
  for (; rows.Valid() && reporter->Row(); rows.Next()) {
    KeyReader key = rows.Key();
    const FileSystemId fs = key.U64();
    const InodeId inode = key.U64();
    if (reporter->partial.contains(fs) || HasKey(snapshot, keys::Inode(fs, inode))) continue;
    reporter->FileProblem(fs, inode, "is in the merge queue but does not exist");
  }
}

void CheckKeptOrphans(const KvSnapshot& snapshot, Reporter* reporter) {
  SoundRows rows(snapshot, keys::kClusterWide, KeyTag::kKeptOrphan);
  for (; rows.Valid() && reporter->Row(); rows.Next()) {
    KeyReader key = rows.Key();
    const uint64_t until_ms = key.U64();
    const FileSystemId fs = key.U64();
    const InodeId inode = key.U64();
    if (reporter->partial.contains(fs)) continue;
    if (FindNumber(snapshot, keys::Orphan(fs, inode)) == until_ms) continue;
    reporter->FileProblem(fs, inode, "is queued as an orphan but not marked as one");
  }
}

void CheckTreesAndBlobs(const KvSnapshot& snapshot, const std::vector<FileSystemId>& file_systems,
                        Reporter* reporter) {
  BlobTable blobs(reporter);
  blobs.Load(snapshot, reporter);
  for (const FileSystemId fs : file_systems) CheckNamespace(snapshot, fs, &blobs, reporter);
  for (const FileSystemId fs : file_systems) CheckSnapshots(snapshot, fs, &blobs, reporter);
  if (!reporter->ended()) blobs.CompareCounts(snapshot, reporter);
}

}  // namespace

CheckReport CheckStore(const KvSnapshot& snapshot, const CheckOptions& options) {
  Reporter reporter(options);
  reporter.report.applied_index = FindNumber(snapshot, keys::AppliedIndex());
  std::vector<FileSystemId> file_systems = CheckForms(snapshot, &reporter);
  CheckResidences(snapshot, file_systems, &reporter);
  std::erase_if(file_systems, [&](FileSystemId fs) { return reporter.partial.contains(fs); });
  CheckTreesAndBlobs(snapshot, file_systems, &reporter);
  if (reporter.partial.empty()) {
    CheckClients(snapshot, &reporter);
    CheckStates(snapshot, file_systems, &reporter);
    CheckStateOwners(snapshot, &reporter);
    CheckDelegations(snapshot, file_systems, &reporter);
  }
  for (const FileSystemId fs : file_systems) CheckQuotaRows(snapshot, fs, &reporter);
  CheckMergeQueue(snapshot, &reporter);
  CheckKeptOrphans(snapshot, &reporter);
  CheckCluster(snapshot, &reporter);
  reporter.report.complete = !reporter.ended();
  return std::move(reporter.report);
}

}  // namespace openefs::metadata
