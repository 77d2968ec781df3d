#include "control/web/object_store/archived_objects.h"

#include "common/return_if_error.h"
#include "common/task_group.h"

namespace openefs::control {

absl::StatusOr<std::set<std::string>> FindArchivedObjects(ObjectStore& store,
                                                          const std::vector<std::string>& names) {
  std::vector<absl::Status> reads(names.size());
  OPENEFS_RETURN_IF_ERROR(RunInParallel(names.size(), kParallelSmallRequests, [&](size_t i) {
    reads[i] = store.Get(names[i], 0, 1).status();
    return IsArchived(reads[i]) || absl::IsNotFound(reads[i]) ? absl::OkStatus() : reads[i];
  }));
  std::set<std::string> archived;
  for (size_t i = 0; i < names.size(); ++i) {
    if (IsArchived(reads[i])) archived.insert(names[i]);
  }
  return archived;
}

}  // namespace openefs::control
