#include "control/api/efs/check_policy.h"

#include <set>
#include <string>

#include "common/policy/arn.h"
#include "common/policy/checks.h"
#include "common/policy/policy.h"
#include "control/api/auth/permission.h"
#include "control/api/efs/resources.h"
#include "metadata/secrets/access_key_record.h"
#include "proto/efs_keys.h"
#include "proto/replication.pb.h"

namespace openefs::control::efs {
namespace {

using policy::Kind;
using policy::Policy;

// Accounts and users by their ARNs. A cluster has no more of them than access keys.
std::set<std::string> KnownPrincipals(Draft& records) {
  constexpr uint32_t kAtOnce = 1'000;
  std::set<std::string> known;
  metadata::RecordStore::Page page;
  std::string after;
  do {
    page = records.List(efs_keys::AccessKeys(), after, kAtOnce);
    for (const metadata::Record& record : page.records) {
      const pb::EfsAccessKey key = metadata::ParseAccessKey(record.key, record.value);
      if (!key.account().empty()) {
        known.insert({key.account(), policy::PrincipalArn(key.account(), key.user(), key.role())});
      }
      after = record.key;
    }
  } while (!page.end);
  return known;
}

// The role of a replication between accounts needs no key, and a peer's accounts have none here.
bool TakesPartInReplication(const Call& call, const std::string& name) {
  const auto replication = call.records.Find<pb::EfsReplication>(
      efs_keys::Replication(call.caller.account, IdOf(call, call.input.Text("FileSystemId"))));
  if (!replication || !replication->by_consent()) return false;
  const std::string& other = replication->other_account();
  return name == replication->role_arn() ||
         (!replication->peer().empty() && (name == other || policy::AccountOf(name) == other));
}

absl::Status CheckPrincipals(const Call& call, const Policy& policy) {
  const std::vector<std::string> named = policy::NamedPrincipals(policy);
  if (named.empty()) return absl::OkStatus();
  const std::set<std::string> known = KnownPrincipals(call.records);
  for (const std::string& name : named) {
    if (!known.contains(name) && !TakesPartInReplication(call, name))
      return policy::NoSuchPrincipal(name);
  }
  return absl::OkStatus();
}

// What the caller may do by the policy of his access key.
Policy IdentityOf(const Call& call) {
  const auto key = call.records.Find<pb::EfsAccessKey>(efs_keys::AccessKey(call.caller.access_key));
  if (!key || key->policy().empty()) return Policy::Default(Kind::kIdentity);
  return Policy::Load(Kind::kIdentity, key->policy());
}

absl::Status CheckLockout(const Call& call, const Policy& policy, const AccessCheck& put) {
  if (call.input.Flag("BypassPolicyLockoutSafetyCheck")) return absl::OkStatus();
  return policy::CheckLockout(policy, PolicyRequestOf(call.caller, put), IdentityOf(call));
}

absl::Status Check(const Call& call, const AccessCheck& put) {
  const absl::StatusOr<Policy> policy = Policy::Parse(Kind::kFileSystem, call.input.Text("Policy"));
  if (!policy.ok()) return policy.status();
  absl::Status status = policy::CheckResources(*policy, put.resource);
  if (status.ok()) status = CheckPrincipals(call, *policy);
  if (status.ok()) status = CheckLockout(call, *policy, put);
  return status;
}

}  // namespace

std::optional<ApiError> CheckPolicy(const Call& call, const pb::EfsFileSystem& file_system) {
  AccessCheck put{
      "elasticfilesystem:PutFileSystemPolicy",
      policy::FileSystemArn(call.services.network.region, file_system.account(), file_system.id())};
  policy::AddResourceTags(file_system.tags(), &put.context);
  const absl::Status status = Check(call, put);
  if (status.ok()) return std::nullopt;
  return ApiError{400, "InvalidPolicyException", std::string(status.message()), {}};
}

}  // namespace openefs::control::efs
