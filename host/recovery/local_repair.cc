#include "host/recovery/local_repair.h"

#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/return_if_error.h"
#include "host/setup/data_directories.h"
#include "metadata/service/node_repair.h"

namespace openefs {

// A directory that is lost has had the owner of its mirror.
absl::Status BecomeOwnerOfNode(const RoleConfig& config, bool creates_directory) {
  const std::string& directory = config.data_dir;
  struct stat owner {};
  const bool is_formatted = ::stat((directory + "/STORE").c_str(), &owner) == 0;
  const bool has_mirror =
      !is_formatted &&
      std::ranges::any_of(metadata::PlacesOfMirror({.mirror_directory = config.mirror_dir},
                                                   DataDirectoriesBeside(config)),
                          [&owner](const metadata::NodeFiles& place) {
                            return ::stat(place.mirror_directory.c_str(), &owner) == 0;
                          });
  if ((is_formatted || !has_mirror) && ::stat(directory.c_str(), &owner) != 0)
    return absl::OkStatus();
  if (owner.st_uid == ::geteuid()) return absl::OkStatus();
  if (has_mirror && creates_directory && ::geteuid() == 0) {
    std::error_code error;
    std::filesystem::create_directories(directory, error);
    if (error || ::chown(directory.c_str(), owner.st_uid, owner.st_gid) != 0)
      return absl::PermissionDeniedError(directory + " cannot be created: mount its disk");
  }
  if (::setgroups(0, nullptr) == 0 && ::setgid(owner.st_gid) == 0 && ::setuid(owner.st_uid) == 0)
    return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("run this command as root or as the owner of ",
                                                    directory,
                                                    ", or the node could not read the new files"));
}

absl::StatusOr<LocalRepair> RepairLocalNode(const RoleConfig& config, const RootKeyPtr& root_key,
                                            const LocalRepairOptions& options, Remarks& remarks) {
  auto repair = metadata::NodeRepair::Examine(
      {config.node_id, config.cluster_id, root_key, config.data_dir, config.mirror_dir},
      DataDirectoriesBeside(config), options.salvage);
  if (!repair.ok()) return repair.status();
  LocalRepair result{!repair->problems().empty(), repair->has_peers(), {}};
  if (!result.was_needed) return result;
  for (const std::string& problem : repair->problems()) remarks.Say("damaged: " + problem);
  if (!repair->objection().empty() && !options.force) {
    if (!options.dry_run) return absl::FailedPreconditionError(repair->objection());
    remarks.Say("refused: " + repair->objection());
  }
  remarks.Say("");
  remarks.Say(repair->DescribeMirror());
  remarks.Say((options.salvage
                   ? "What no copy has is given up, and named. "
                   : "Changes that neither a mirror nor the readable files have are lost. ") +
              repair->DescribeDamagedFiles());
  if (options.dry_run) return result;
  OPENEFS_RETURN_IF_ERROR(options.confirm());
  metadata::NodeRepair::Outcome outcome;
  const absl::Status repaired = (*std::move(repair)).Run(&outcome);
  for (const std::string& line : outcome.lines) remarks.Say(line);
  OPENEFS_RETURN_IF_ERROR(repaired);
  result.to_recover = std::move(outcome.to_recover);
  return result;
}

}  // namespace openefs
