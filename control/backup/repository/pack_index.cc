#include "control/backup/repository/pack_index.h"

#include <map>
#include <memory>
#include <vector>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/repository/encoding.h"
#include "control/backup/repository/pack.h"
#include "control/backup/repository/pack_listing.h"
#include "control/backup/repository/tree_node.h"
#include "control/backup/repository/tree_reader.h"
#include "control/web/object_store/archived_objects.h"

namespace openefs::control {

namespace {

absl::Status CollectPacksBelow(PackReader& packs, const pb::TreeNode& node,
                               std::set<std::string>& ids) {
  for (int i = 0; node.level() > 0 && i < node.entries_size(); ++i) {
    ids.insert(node.entries(i).chunk().pack());
    if (node.level() == 1) continue;
    OPENEFS_ASSIGN_OR_RETURN(const pb::TreeNode child, ReadChildNode(packs, node, i));
    OPENEFS_RETURN_IF_ERROR(CollectPacksBelow(packs, child, ids));
  }
  return absl::OkStatus();
}

// The packs of the index's own nodes. Another server than the listed one may have served them.
absl::StatusOr<std::set<std::string>> PacksOfIndex(PackReader& packs, const pb::TreeEntry& index) {
  std::set<std::string> ids;
  if (!index.has_chunk()) return ids;
  ids.insert(index.chunk().pack());
  OPENEFS_ASSIGN_OR_RETURN(const pb::TreeNode root, ReadRootNode(packs, index));
  OPENEFS_RETURN_IF_ERROR(CollectPacksBelow(packs, root, ids));
  return ids;
}

}  // namespace

absl::StatusOr<UnhealthyPacks> FindUnhealthyPacks(const Repository& repository,
                                                  const std::string& file_system,
                                                  const pb::TreeEntry& root, bool is_proven) {
  if (!HasPackIndex(root)) return absl::DataLossError("the backup has no pack index");
  OPENEFS_ASSIGN_OR_RETURN(const PackListing listing,
                           ListPacks(repository, file_system, is_proven));
  const auto packs = std::make_shared<PackReader>(repository, file_system);
  TreeReader index(packs, root.pack_index());
  UnhealthyPacks unhealthy;
  OPENEFS_ASSIGN_OR_RETURN(unhealthy.nodes, PacksOfIndex(*packs, root.pack_index()));
  std::erase_if(unhealthy.nodes, [&](const std::string& id) { return listing.bytes.contains(id); });
  const auto add = [&unhealthy](const std::string& key) {
    const std::string id = key.substr(sizeof(PackKind));
    (key == PackIndexKey(PackKind::kData, id) ? unhealthy.data : unhealthy.nodes).insert(id);
  };
  std::map<std::string, std::string> suspects;  // their keys, by name
  for (std::string key;;) {
    OPENEFS_ASSIGN_OR_RETURN(const pb::TreeEntry* entry, index.Seek(SuccessorKey(key)));
    if (entry == nullptr) break;
    key = entry->key();
    const std::string id = key.substr(sizeof(PackKind));
    if (!listing.IsHealthy(id, FromBigEndian(entry->value()))) {
      add(key);
    } else if (listing.may_be_archived.contains(id)) {
      suspects[PackName(file_system, id)] = key;
    }
  }
  std::vector<std::string> names;
  names.reserve(suspects.size());
  for (const auto& [name, key] : suspects) names.push_back(name);
  OPENEFS_ASSIGN_OR_RETURN(const auto archived, FindArchivedObjects(repository.store(), names));
  for (const std::string& name : archived) add(suspects.at(name));
  return unhealthy;
}

}  // namespace openefs::control
