// The cluster map as the system group keeps it: a head with the epoch, and one row for each node,
// placement group and file system.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "metadata/state/context.h"
#include "proto/cluster.pb.h"

namespace openefs::metadata {

inline constexpr size_t kClusterIdBytes = 16;
inline constexpr size_t kStoreIdBytes = 16;
inline constexpr size_t kMaxFsNameBytes = 128;

// A role that starts fetches the whole map; this and kMaxFileSystems keep it to some megabytes.
inline constexpr size_t kMaxDataNodes = 4'096;

// 0: the cluster has not been formatted.
uint64_t ClusterEpoch(const Transaction& txn);

// Once in every operation with a change that roles must hear of.
void BumpEpoch(Transaction& txn);

// ClusterMap.migration_steps; the second adds one and returns the sum.
uint64_t MigrationSteps(const Transaction& txn);
uint64_t CountMigrationStep(Transaction& txn);

std::optional<pb::DataNode> FindNode(const Transaction& txn, uint32_t node_id);
std::vector<pb::DataNode> AllNodes(const Transaction& txn);
std::vector<pb::PlacementGroup> AllPlacementGroups(const Transaction& txn);
std::vector<pb::FileSystem> AllFileSystems(const Transaction& txn);
std::vector<pb::MetadataGroup> AllMetadataGroups(const Transaction& txn);

// The file system of this name if there is one, and how many there are.
struct NamedFileSystem {
  std::optional<pb::FileSystem> found;
  size_t count = 0;
};
NamedFileSystem FindFileSystem(OperationContext& context, const std::string& name);

// Both keep the index of names in step. The first of these three after an upgrade makes that index,
// which touches two rows for every file system.
void InsertFileSystem(OperationContext& context, const pb::FileSystem& fs);
void DeleteFileSystem(OperationContext& context, const pb::FileSystem& fs);

}  // namespace openefs::metadata
