// Each root points to a second, small tree that lists the packs below it. So one listing of the
// store shows whether a recovery point is whole, without a walk over its rows.
//
// A key is a PackKind and a pack's id. Its value is the sum of ChunkRef.length over the chunks that
// the tree has in that pack (8 bytes). The index does not count its own nodes.
#pragma once

#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "control/backup/repository/repository.h"

namespace openefs::control {

enum class PackKind : char { kData = 'd', kNodes = 'n' };

inline std::string PackIndexKey(PackKind kind, const std::string& id) {
  return static_cast<char>(kind) + id;
}

// Trees of release 7d5d84a7 have none.
inline bool HasPackIndex(const pb::TreeEntry& root) {
  return !root.has_chunk() || root.has_pack_index();
}

struct UnhealthyPacks {
  std::set<std::string> data;
  std::set<std::string> nodes;

  bool empty() const { return data.empty() && nodes.empty(); }
};

// Finds the tree's packs that are missing, too short, archived or recorded as damaged.
// DATA_LOSS: the tree has no readable index. `is_proven`: as for ListPacks.
absl::StatusOr<UnhealthyPacks> FindUnhealthyPacks(const Repository& repository,
                                                  const std::string& file_system,
                                                  const pb::TreeEntry& root,
                                                  bool is_proven = false);

}  // namespace openefs::control
