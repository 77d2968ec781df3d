#include "control/health/status/mount_checks.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/core/records/draft.h"
#include "control/core/resources/access_rules.h"
#include "control/health/status/health_checks.h"
#include "metadata/client/source_ports.h"
#include "metadata/contract/features.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// Status stays short. The next ones are named once these are dealt with.
constexpr size_t kMostNamedFileSystems = 8;
constexpr size_t kMostNamedRefusals = 5;

bool HasUnchosenPorts(Draft& draft, const pb::EfsFileSystem& file_system) {
  if (file_system.source_ports() != pb::EfsFileSystem::PORTS_OF_EARLIER_RELEASE ||
      file_system.state() != pb::EFS_AVAILABLE || metadata::NeedsPrivilegedPort(file_system))
    return false;
  if (file_system.mount_targets() > 0 || IsServedAtHostAddresses(draft, file_system)) return true;
  // The mount targets of access points are not counted. Without any, only tunnels reach it.
  return file_system.access_points() > 0 &&
         !draft.List(efs_keys::MountTargetsOf(file_system.id()), "", 1).records.empty();
}

// One for each client at each file system, the latest first. Strangers, who have no remedy, are
// last.
std::vector<pb::RefusedMount> LatestRefusals(const pb::FrontEndsResult& list) {
  std::vector<pb::RefusedMount> all;
  for (const pb::FrontEnd& front_end : list.front_ends())
    all.insert(all.end(), front_end.refused_mounts().rbegin(), front_end.refused_mounts().rend());
  std::ranges::stable_sort(all, {}, [](const pb::RefusedMount& each) {
    return std::pair(each.remedy().empty(), each.seconds_ago());
  });
  std::set<std::pair<std::string, std::string>> named;
  std::vector<pb::RefusedMount> latest;
  for (pb::RefusedMount& each : all) {
    if (latest.size() == kMostNamedRefusals) break;
    if (named.emplace(each.client(), each.file_system()).second) latest.push_back(std::move(each));
  }
  return latest;
}

}  // namespace

absl::StatusOr<std::vector<pb::EfsFileSystem>> FindUnchosenPorts(metadata::RecordStore& records) {
  constexpr uint32_t kFileSystemsPerPage = 500;
  constexpr int kMostPages = 10;  // status is asked for every few seconds
  Draft draft(records, /*again=*/false);
  std::vector<pb::EfsFileSystem> found;
  std::string after;
  for (int i = 0; i < kMostPages && found.size() < kMostNamedFileSystems; ++i) {
    const auto page = draft.List(efs_keys::AllFileSystems(), after, kFileSystemsPerPage);
    for (const metadata::Record& record : page.records) {
      after = record.key;
      pb::EfsFileSystem file_system;
      if (found.size() < kMostNamedFileSystems && file_system.ParseFromString(record.value) &&
          HasUnchosenPorts(draft, file_system))
        found.push_back(std::move(file_system));
    }
    if (page.end || page.records.empty()) break;
  }
  // With damaged settings, front-ends admit nobody.
  if (!absl::IsDataLoss(draft.status())) OPENEFS_RETURN_IF_ERROR(draft.status());
  return found;
}

void HealthChecks::CheckSourcePorts() {
  const std::vector<pb::EfsFileSystem>& open = seen_.with_unchosen_ports;
  const auto system = seen_.leaders.find(kSystemGroup);
  // Before the upgrade is final, the command would be refused.
  if (open.empty() || system == seen_.leaders.end() ||
      !metadata::RequireFeature(metadata::kRefusingSourcePorts, system->second.rules()).ok())
    return;
  const auto add_id = [](std::string* text, const pb::EfsFileSystem& each) { *text += each.id(); };
  Advise(absl::StrCat("Any account on an admitted host can claim any uid in ",
                      absl::StrJoin(open, ", ", add_id),
                      open.size() == kMostNamedFileSystems ? " and perhaps others" : "",
                      ", because file systems of earlier releases accept any source port."),
         {metadata::SourcePortsCommand(open.front(), metadata::kPrivilegedPorts),
          "for each, once its clients mount without noresvport; or keep that with the value any"},
         "source-ports");
}

void HealthChecks::CheckRefusedMounts() {
  for (const pb::RefusedMount& refusal : LatestRefusals(seen_.front_ends)) {
    const std::string& id = refusal.file_system();
    Advise(
        absl::StrCat("Client ", refusal.client(), " was refused", id.empty() ? "" : " by ", id, " ",
                     refusal.seconds_ago(), " s ago: ", EscapeUnprintable(refusal.reason()), "."),
        {refusal.remedy(), refusal.remedy().empty() ? "" : "only if it should be admitted"},
        absl::StrCat(kRefusedMountTopic, id, "/", refusal.client()));
  }
}

}  // namespace openefs::control
