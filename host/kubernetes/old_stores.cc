#include "host/kubernetes/old_stores.h"

#include <filesystem>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/helm_release.h"
#include "host/kubernetes/pod_roles.h"
#include "metadata/mirror/node_files.h"

namespace openefs {

absl::Status RemoveOldPodStores(Remarks& remarks) {
  if (!FindHelmRelease())
    return absl::FailedPreconditionError("this command runs in a pod of the Helm chart");
  const std::string directory = absl::StrCat(kPodStateDirectory, "/metadata");
  for (const std::string& store : metadata::FindStoresSetAside(directory)) {
    std::error_code error;
    std::filesystem::remove_all(store, error);
    if (error) return absl::InternalError(absl::StrCat(store, ": ", error.message()));
    remarks.Say("removed " + store);
  }
  return absl::OkStatus();
}

}  // namespace openefs
