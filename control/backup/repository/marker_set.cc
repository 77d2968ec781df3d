#include "control/backup/repository/marker_set.h"

#include <vector>

#include "absl/strings/escaping.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/task_group.h"
#include "control/backup/repository/encoding.h"

namespace openefs::control {

absl::Status MarkerSet::Add(const std::string& id) const {
  return store_.Put(prefix_ + absl::BytesToHexString(id), EncodeObjectFrame(""));
}

absl::Status MarkerSet::Remove(const std::set<std::string>& ids) const {
  const std::vector<std::string> markers(ids.begin(), ids.end());
  return RunInParallel(markers.size(), kParallelSmallRequests, [&](size_t i) {
    return store_.Delete(prefix_ + absl::BytesToHexString(markers[i]));
  });
}

absl::StatusOr<bool> MarkerSet::Contains(const std::string& id) const {
  if (id.size() != kObjectIdBytes) return false;
  absl::Status found = store_.Get(prefix_ + absl::BytesToHexString(id), 0, 1).status();
  if (IsArchived(found)) return true;
  if (found.ok() || absl::IsNotFound(found)) return found.ok();
  return found;
}

absl::StatusOr<std::set<std::string>> MarkerSet::List() const {
  std::set<std::string> ids;
  const auto collect = [&](const std::string& name) {
    if (const auto id = ParseObjectId(name.substr(prefix_.size()))) ids.insert(*id);
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(store_.List(prefix_, collect));
  return ids;
}

absl::StatusOr<std::set<std::string>> MarkerSet::ListProven() const {
  OPENEFS_ASSIGN_OR_RETURN(const auto page,
                           store_.ListProven(prefix_, "", ObjectStore::Proof::kLastMark));
  std::set<std::string> ids;
  for (const auto& [name, object] : page) {
    if (const auto id = ParseObjectId(name.substr(prefix_.size()))) ids.insert(*id);
  }
  return ids;
}

}  // namespace openefs::control
