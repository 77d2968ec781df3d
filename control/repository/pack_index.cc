#include "control/repository/pack_index.h"

#include "common/assign_or_return.h"
#include "control/repository/encoding.h"
#include "control/repository/pack_listing.h"
#include "control/repository/tree_reader.h"

namespace openefs::control {

absl::StatusOr<UnhealthyPacks> FindUnhealthyPacks(const Repository& repository,
                                                  const std::string& file_system,
                                                  const pb::TreeEntry& root) {
  if (!HasPackIndex(root)) return absl::DataLossError("the backup has no pack index");
  OPENEFS_ASSIGN_OR_RETURN(const PackListing listing, ListPacks(repository, file_system));
  TreeReader index(repository, file_system, root.pack_index());
  UnhealthyPacks unhealthy;
  for (std::string key;;) {
    OPENEFS_ASSIGN_OR_RETURN(const pb::TreeEntry* entry, index.Seek(SuccessorKey(key)));
    if (entry == nullptr) return unhealthy;
    key = entry->key();
    const std::string id = key.substr(sizeof(PackKind));
    if (listing.IsHealthy(id, FromBigEndian(entry->value()))) continue;
    (key == PackIndexKey(PackKind::kData, id) ? unhealthy.data : unhealthy.nodes).insert(id);
  }
}

}  // namespace openefs::control
