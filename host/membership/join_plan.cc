#include "host/membership/join_plan.h"

#include <cstdlib>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/return_if_error.h"
#include "common/tls/authority.h"
#include "host/membership/host_checks.h"
#include "host/setup/host_address.h"
#include "host/setup/preflight.h"
#include "host/setup/unused_flags.h"

namespace openefs {
namespace {

// Certificates are dated, and whoever looks for a fault compares logs.
constexpr int64_t kMaxClockOffMs = 60'000;

absl::Status CheckClock(int64_t cluster_ms, int64_t wall_ms) {
  const int64_t ahead_ms = wall_ms - cluster_ms;
  if (std::abs(ahead_ms) <= kMaxClockOffMs) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the clock of this host is ", std::abs(ahead_ms) / 1'000, " s ",
      ahead_ms > 0 ? "ahead of" : "behind", " the cluster's: set it right (timedatectl set-ntp ",
      "true), and run this again"));
}

// The part that a host knows of its cluster.
absl::Status CheckSameCluster(const std::vector<HostRole>& roles, const std::string& cluster_id) {
  for (const HostRole& role : roles) {
    if (!role.written || role.config.cluster_id == cluster_id) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "this host is part of cluster ", absl::BytesToHexString(role.config.cluster_id),
        ", the token is of ", absl::BytesToHexString(cluster_id),
        ": take it out first (openefs cluster leave)"));
  }
  return absl::OkStatus();
}

// A host that has all its roles asks the cluster for nothing, and so never hears its id.
absl::Status CheckSameAuthority(const std::vector<HostRole>& roles,
                                const control::JoinToken& token) {
  if (roles.empty()) return absl::OkStatus();
  const RoleConfig& config = roles.front().config;
  const auto own = tls::FingerprintOf(ReadSmallFile(config.cluster_ca).value_or(""));
  if (!own.ok() || *own == token.authority) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "this host is part of cluster ", absl::BytesToHexString(config.cluster_id),
      ", the token is of another authority: take it out first (openefs cluster leave)"));
}

// A flag may be meant for the metadata node that the host is yet to get. What is wrong with that
// node counts only once it is needed.
absl::Status CheckJoinFlagsApply(const JoinPlan& plan, Remarks& remarks) {
  std::vector<HostRole> roles = plan.roles;
  if (plan.offers_metadata) AddMetadataRole(plan.options, plan.address, &roles).IgnoreError();
  return CheckHostFlagsApply(plan.options, roles, remarks);
}

}  // namespace

absl::StatusOr<JoinPlan> PlanJoin(HostOptions options, const control::JoinToken& token,
                                  std::vector<HostRole> roles, Remarks& remarks) {
  // The line that `init` prints was pasted, and a host cannot change its zone.
  if (roles.empty() && options.az == "AZ")
    return absl::InvalidArgumentError("--az: replace AZ by this host's zone, such as az-b");
  OPENEFS_RETURN_IF_ERROR(CheckSameAuthority(roles, token));
  const bool names_roles = !options.roles.empty();
  if (!names_roles) options.roles = token.roles;
  JoinPlan plan;
  OPENEFS_ASSIGN_OR_RETURN(plan.options, CheckHostOptions(std::move(options), roles));
  OPENEFS_ASSIGN_OR_RETURN(plan.address,
                           ChooseHostAddress(plan.options, roles, token.members.front(), remarks));
  OPENEFS_RETURN_IF_ERROR(AddMissingRoles(plan.options, plan.address, &roles));
  // A token without a control node that admits a metadata node is meant for a host of one.
  if (names_roles || FindHostRole(roles, Role::kControl) == nullptr)
    OPENEFS_RETURN_IF_ERROR(AddMetadataRole(plan.options, plan.address, &roles));
  plan.offers_metadata =
      Wants(plan.options, Role::kMetadata) && FindHostRole(roles, Role::kMetadata) == nullptr;
  plan.roles = std::move(roles);
  OPENEFS_RETURN_IF_ERROR(CheckPortsDiffer(plan.roles));
  OPENEFS_RETURN_IF_ERROR(CheckHostIsFit(plan.options, plan.roles));
  OPENEFS_RETURN_IF_ERROR(CheckJoinFlagsApply(plan, remarks));
  WarnOfDoubtfulDisks(plan.options, plan.roles, remarks);
  return plan;
}

absl::Status CheckEnrolment(const control::Enrolled& enrolled, const std::vector<HostRole>& roles,
                            int64_t wall_ms) {
  OPENEFS_RETURN_IF_ERROR(CheckClock(enrolled.time_ms, wall_ms));
  return CheckSameCluster(roles, enrolled.cluster_id);
}

void ListSelfAsMember(RoleConfig* metadata) {
  metadata->joins = true;
  std::erase_if(metadata->metadata_nodes, [metadata](const MetadataNodeConfig& node) {
    return node.address == metadata->calls_advertise;  // of this host before it lost its disks
  });
  metadata->metadata_nodes.push_back({metadata->node_id, metadata->az, metadata->calls_advertise});
}

}  // namespace openefs
