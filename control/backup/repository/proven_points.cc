#include "control/backup/repository/proven_points.h"

#include "common/assign_or_return.h"

namespace openefs::control {

absl::StatusOr<std::set<std::string>> ListProvenPoints(const Repository& repository,
                                                       const std::string& file_system,
                                                       ObjectStore::Proof proof) {
  const std::string prefix = "points/" + file_system + "/";
  OPENEFS_ASSIGN_OR_RETURN(const auto page, repository.store().ListProven(prefix, "", proof));
  std::set<std::string> ids;
  for (const auto& [name, object] : page) {
    const std::string id = name.substr(prefix.size());
    if (IsObjectNamePart(id)) ids.insert(id);
  }
  return ids;
}

}  // namespace openefs::control
