#include "control/api/permission.h"

#include <initializer_list>
#include <utility>

#include "common/policy/arn.h"
#include "control/api/json_text.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

using policy::Policy;

// Whoever has a key without a policy owns the account. He must be able to undo what locks out
// everybody, himself included.
constexpr char kWayBack[] = "elasticfilesystem:DeleteFileSystemPolicy";

// What a request is about.
struct Subject {
  std::string arn = "*";    // nothing in particular of the account
  std::string file_system;  // its id; empty: none
};

std::string FindAny(const boost::json::object& members, std::initializer_list<const char*> names) {
  for (const char* name : names) {
    std::string found = TextIn(members, name);
    if (!found.empty()) return found;
  }
  return "";
}

// As an empty one, if there is none.
template <typename Message>
absl::StatusOr<Message> Read(const ApiRequest& request, const std::string& key) {
  const auto record = request.services.records.Read(key);
  if (!record.ok()) return record.status();
  Message message;
  if (!message.ParseFromString(record->value)) {
    return absl::DataLossError("the record " + key + " does not parse");
  }
  return message;
}

// Many members may be an id or an ARN. However it is written, a policy must meet the same name.
std::string IdOf(const std::string& id_or_arn) {
  return id_or_arn.substr(id_or_arn.rfind('/') + 1);
}

absl::StatusOr<Subject> SubjectOf(const ApiRequest& request, const boost::json::object& members) {
  const std::string& account = request.caller.account;
  const std::string& region = request.services.network.region;
  const std::string mount_target = TextIn(members, "MountTargetId");
  if (!mount_target.empty()) {
    const auto target =
        Read<pb::EfsMountTarget>(request, efs_keys::MountTarget(account, mount_target));
    if (!target.ok()) return target.status();
    if (target->file_system().empty()) return Subject();
    return Subject{policy::FileSystemArn(region, account, target->file_system()),
                   target->file_system()};
  }
  const std::string id =
      IdOf(FindAny(members, {"FileSystemId", "AccessPointId", "SourceFileSystemId", "ResourceId"}));
  if (id.empty()) return Subject();
  if (!id.starts_with("fsap-")) return Subject{policy::FileSystemArn(region, account, id), id};
  const auto access_point = Read<pb::EfsAccessPoint>(request, efs_keys::AccessPoint(account, id));
  if (!access_point.ok()) return access_point.status();
  return Subject{policy::AccessPointArn(region, account, id), access_point->file_system()};
}

// One that can't be read allows nothing.
Policy ParseOr(const Policy& none, policy::Kind kind, const std::string& document) {
  return document.empty() ? none : Policy::Parse(kind, document).value_or(Policy());
}

Permission DecideByPolicies(const Caller& caller, std::string action, std::string resource,
                            const std::string& key_policy, const std::string& resource_policy) {
  Permission permission;
  permission.asked.action = std::move(action);
  permission.asked.resource = std::move(resource);
  permission.asked.principal = policy::UserArn(caller.account, caller.user);
  permission.asked.source_ip = caller.address;
  // What policies say about TLS is meant for mounts: AWS's own API has nothing else.
  permission.asked.secure_transport = true;
  permission.decision = policy::Decide(
      permission.asked,
      ParseOr(Policy::Default(policy::Kind::kIdentity), policy::Kind::kIdentity, key_policy),
      ParseOr(Policy(), policy::Kind::kFileSystem, resource_policy));
  return permission;
}

}  // namespace

absl::StatusOr<Permission> DecideAction(const ApiRequest& request,
                                        const boost::json::object& members,
                                        const std::string& action, const std::string& key_policy) {
  const absl::StatusOr<Subject> subject = SubjectOf(request, members);
  if (!subject.ok()) return subject.status();
  std::string resource_policy;
  if (!subject->file_system.empty()) {
    const auto file_system = Read<pb::EfsFileSystem>(
        request, efs_keys::FileSystem(request.caller.account, subject->file_system));
    if (!file_system.ok()) return file_system.status();
    resource_policy = file_system->policy();
  }
  if (action == kWayBack && key_policy.empty()) resource_policy.clear();
  return DecideByPolicies(request.caller, action, subject->arn, key_policy, resource_policy);
}

Permission DecideQuery(const Caller& caller, const std::string& action, const std::string& resource,
                       const std::string& key_policy) {
  return DecideByPolicies(caller, action, resource, key_policy, "");
}

}  // namespace openefs::control
