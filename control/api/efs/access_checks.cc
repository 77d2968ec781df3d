#include "control/api/efs/access_checks.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/policy/arn.h"
#include "control/api/ec2/access_checks.h"
#include "control/api/efs/copy_members.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/model.h"
#include "control/api/efs/other_account.h"
#include "control/core/resources/master_keys.h"
#include "control/core/resources/security_groups.h"
#include "control/file_systems/quotas/quota_tags.h"
#include "control/file_systems/replication/configuration.h"
#include "control/web/http/json_text.h"
#include "metadata/client/source_ports.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {
namespace {

constexpr size_t kMaxNamedGroups = 100;  // the model refuses a request with more

// What EC2 calls a change of the security groups that an address belongs to.
constexpr char kChangeMembership[] = "ec2:ModifyNetworkInterfaceAttribute";

constexpr char kCopyAction[] = "CopyFileSystem";

ApiReply NoFileSystems() {
  boost::json::object body;
  body["FileSystems"].emplace_array();
  return {200, std::move(body)};
}

AccessCheck CheckOn(const std::string& action, std::string arn,
                    const pb::EfsFileSystem& file_system) {
  AccessCheck check{action, std::move(arn), {}, file_system.policy()};
  policy::AddResourceTags(file_system.tags(), &check.context);
  return check;
}

class CheckFinder {
 public:
  CheckFinder(const ApiRequest& request, const ApiAction& action)
      : network_(request.services.network),
        account_(request.caller.account),
        name_(action.name),
        action_(absl::StrCat(action.service, ":", action.name)),
        members_(FindMembers(request, action.members)),
        own_records_(request.services.records, /*again=*/false),
        records_(request.procedure != nullptr ? *request.procedure : own_records_) {}

  absl::StatusOr<AccessChecks> Find() {
    checks_.push_back(OnMainResource());
    // These may name the file system of a peer.
    if (name_.find("Replication") != std::string::npos) checks_.front().if_missing.reset();
    AddEfsEquivalent();
    AddRequestContext();
    AddQuotaTags();
    AddRelatedResource();
    AddSecurityGroups();
    AddKmsKey(TextIn(members_, "KmsKeyId"));
    AddReplicationSides();
    if (!records_.status().ok()) return records_.status();
    return std::move(checks_);
  }

 private:
  // A member may be an id or an ARN. However it is written, a policy must meet the same name.
  std::string IdIn(const char* member) const { return PlainId(TextIn(members_, member)); }
  static std::string PlainId(const std::string& text) {
    const std::string id = text.substr(text.rfind('/') + 1);
    return MayNameResource(id) ? id : "";
  }

  // An empty message if there is no such record.
  template <typename Message>
  Message Read(const std::string& key) {
    return records_.Find<Message>(key).value_or(Message());
  }

  void AddImplied(AccessCheck check) {
    check.implied = true;
    checks_.push_back(std::move(check));
  }

  AccessCheck OnFileSystem(const std::string& id);
  AccessCheck OnAccessPoint(const std::string& id);
  AccessCheck OnMainResource();
  bool CreatesFileSystem() const { return name_ == "CreateFileSystem" || name_ == kCopyAction; }
  void AddEfsEquivalent();
  void AddRequestContext();
  void AddQuotaTags();
  void AddRelatedResource();
  void AddSecurityGroups();
  void AddKmsKey(const std::string& name);
  void AddReplicationSides();

  const Network& network_;
  const std::string& account_;
  const std::string name_;
  const std::string action_;
  boost::json::object members_;  // all that the action has; null where they were omitted
  Draft own_records_;
  Draft& records_;  // a step is judged by what earlier steps have written down
  AccessChecks checks_;
};

// Without an id: any file system, as for creating or listing them.
AccessCheck CheckFinder::OnFileSystem(const std::string& id) {
  if (id.empty()) return {action_, policy::FileSystemArn(network_.region, account_, "*")};
  const bool names_owner = account_ == efs_keys::kUsualAccount && !IdIn("OwnerId").empty();
  const std::string owner = names_owner ? IdIn("OwnerId") : account_;
  const auto found = records_.Find<pb::EfsFileSystem>(efs_keys::FileSystem(owner, id));
  AccessCheck check = CheckOn(action_, policy::FileSystemArn(network_.region, owner, id),
                              found.value_or(pb::EfsFileSystem()));
  if (!found) check.if_missing = FileSystemNotFound(id);
  if (owner != account_) {  // a tenant has no say in the limits that administrators set
    check.resource_policy =
        absl::StrCat(R"({"Statement": {"Effect": "Allow", "Action": "*", "Principal": {"AWS": ")",
                     account_, R"("}}})");
  }
  return check;
}

AccessCheck CheckFinder::OnAccessPoint(const std::string& id) {
  if (id.empty()) return {action_, policy::AccessPointArn(network_.region, account_, "*")};
  const auto found = records_.Find<pb::EfsAccessPoint>(efs_keys::AccessPoint(account_, id));
  const auto access_point = found.value_or(pb::EfsAccessPoint());
  AccessCheck check{action_, policy::AccessPointArn(network_.region, account_, id)};
  check.resource_policy = OnFileSystem(access_point.file_system()).resource_policy;
  policy::AddResourceTags(access_point.tags(), &check.context);
  if (!found) check.if_missing = AccessPointNotFound(id);
  return check;
}

AccessCheck CheckFinder::OnMainResource() {
  if (name_ == "CreateFileSystem") return OnFileSystem("");
  if (const std::string id = IdIn("MountTargetId"); !id.empty()) {
    const auto target = records_.Find<pb::EfsMountTarget>(efs_keys::MountTarget(account_, id));
    AccessCheck check = OnFileSystem(target ? target->file_system() : "");
    if (!target || check.if_missing) check.if_missing = MountTargetNotFound(id);
    return check;
  }
  for (const char* member : {"FileSystemId", "AccessPointId", "SourceFileSystemId", "ResourceId"}) {
    const std::string id = IdIn(member);
    if (!id.empty()) return id.starts_with("fsap-") ? OnAccessPoint(id) : OnFileSystem(id);
  }
  if (const std::string token = TextIn(members_, "CreationToken"); MayNameResource(token)) {
    const std::string id = records_.FindText(efs_keys::CreationToken(account_, token));
    AccessCheck check = OnFileSystem(id);
    // A deletion may end between the two reads.
    if (id.empty() || check.if_missing) check.if_missing = NoFileSystems();
    return check;
  }
  if (members_.contains("SecurityGroup")) {
    return ec2::CheckOnGroup(records_, network_, account_, action_, IdIn("SecurityGroup"));
  }
  if (name_ == "DescribeAccessPoints") return OnAccessPoint("");
  return members_.contains("FileSystemId") ? OnFileSystem("") : AccessCheck{action_};
}

// Some actions of our own also do what an action of EFS does.
void CheckFinder::AddEfsEquivalent() {
  if (name_ == "PutAccess") checks_.front().action = "elasticfilesystem:PutFileSystemPolicy";
  if (name_ == "DeleteUnusedFileSystem") {
    AccessCheck deletion = checks_.front();
    deletion.action = "elasticfilesystem:DeleteFileSystem";
    AddImplied(std::move(deletion));
  }
  if (name_ != kCopyAction) return;
  if (TextIn(members_, "SourcePorts") == metadata::kAnyPort) {  // more open than the source
    AccessCheck opening = checks_.front();
    opening.action = "openefs:PutSourcePorts";
    AddImplied(std::move(opening));
  }
  AddMembersOfSource(Read<pb::EfsFileSystem>(efs_keys::FileSystem(account_, IdIn("FileSystemId"))),
                     members_);
  checks_.push_back(OnFileSystem(""));
  checks_.back().action = "elasticfilesystem:CreateFileSystem";
}

void CheckFinder::AddRequestContext() {
  AccessCheck& main = name_ == kCopyAction ? checks_.back() : checks_.front();
  policy::Context context = RequestTagsOf(members_, "Key", "Value");
  const bool has_tags = !context.empty();
  if (const boost::json::value* encrypted = members_.if_contains("Encrypted")) {
    context.emplace(policy::kEncryptedKey,
                    encrypted->is_bool() && encrypted->get_bool() ? "true" : "false");
  }
  main.context.merge(context);
  if (!has_tags || (!CreatesFileSystem() && name_ != "CreateAccessPoint")) return;
  AccessCheck tagging = main;
  tagging.action = "elasticfilesystem:TagResource";
  tagging.context.emplace(policy::kEfsCreateActionKey,
                          CreatesFileSystem() ? "CreateFileSystem" : name_);
  AddImplied(std::move(tagging));
}

// A quota tag does what PutQuota does, so it needs that permission on the file system.
void CheckFinder::AddQuotaTags() {
  const policy::Context tags = RequestTagsOf(members_, "Key", "Value");
  const auto [first, last] = tags.equal_range(policy::kTagKeysKey);
  if (std::none_of(first, last, [](const auto& key) { return IsQuotaTag(key.second); })) return;
  std::string id = CreatesFileSystem() ? "" : IdIn("FileSystemId") + IdIn("ResourceId");
  if (id.starts_with("fsap-"))
    id = Read<pb::EfsAccessPoint>(efs_keys::AccessPoint(account_, id)).file_system();
  checks_.push_back(OnFileSystem(id));
  checks_.back().action = "openefs:PutQuota";
  if (CreatesFileSystem()) checks_.back().context = tags;  // it has no tags of its own yet
}

// Mount targets can be reached by way of an access point.
void CheckFinder::AddRelatedResource() {
  const std::string id = IdIn("AccessPointId");
  if (id.empty()) return;
  if (name_ == "CreateMountTarget") AddImplied(OnAccessPoint(id));
  if (name_ == "DescribeMountTargets") {
    AddImplied(
        OnFileSystem(Read<pb::EfsAccessPoint>(efs_keys::AccessPoint(account_, id)).file_system()));
  }
}

void CheckFinder::AddSecurityGroups() {
  std::vector<std::string> ids = TextsIn(members_, "SecurityGroups");
  if (ids.size() > kMaxNamedGroups) ids.resize(kMaxNamedGroups);
  // No group means the default one. The groups that a mount target leaves change too.
  // With KeepAccess, the action chooses the groups and has them checked.
  const bool keeps_access = members_.contains("KeepAccess") && members_.at("KeepAccess") == true;
  if (ids.empty() && members_.contains("SecurityGroups") && !keeps_access)
    ids.push_back(DefaultSecurityGroupId(account_));
  if (name_ == "ModifyMountTargetSecurityGroups") {
    const auto target =
        Read<pb::EfsMountTarget>(efs_keys::MountTarget(account_, IdIn("MountTargetId")));
    ids.insert(ids.end(), target.security_groups().begin(), target.security_groups().end());
  }
  if (name_ == "PutSecurityGroupMembers") ids.push_back(IdIn("SecurityGroup"));
  const char* action =
      name_ == "CreateMountTarget" ? "ec2:CreateNetworkInterface" : kChangeMembership;
  for (const std::string& id : ids)
    AddImplied(ec2::CheckOnGroup(records_, network_, account_, action, id));
}

void CheckFinder::AddKmsKey(const std::string& name) {
  AccessCheck check{"", name};  // a key of an external KMS is known only by the ARN that was sent
  if (const auto key = FindMasterKey(records_, network_, account_, name)) {
    check.resource = KeyArn(network_, account_, key->id());
    policy::AddResourceTags(key->tags(), &check.context);
  }
  if (!check.resource.starts_with("arn:") || !MayNameResource(check.resource)) return;
  for (const char* action : {"kms:CreateGrant", "kms:GenerateDataKeyWithoutPlaintext"}) {
    check.action = action;
    AddImplied(check);
  }
}

// A request names one side of a replication, but changes both. A peer judges its own side.
void CheckFinder::AddReplicationSides() {
  if (name_ == "DeleteReplicationConfiguration") {
    const auto replication = FindReplication(records_, account_, IdIn("SourceFileSystemId"));
    if (!replication) return;
    AddImplied(OnFileSystem(SourceIdOf(*replication)));
    AddImplied(OnFileSystem(DestinationIdOf(*replication)));
  }
  const boost::json::value* list = members_.if_contains("Destinations");
  if (list == nullptr || !list->is_array() || list->get_array().empty()) return;
  const boost::json::object* destination = list->get_array().front().if_object();
  if (destination == nullptr) return;
  const std::string region = TextIn(*destination, "Region");
  if (!region.empty() && region != network_.region) return;
  const std::string name = TextIn(*destination, "FileSystemId");
  // Another account's policy judges the role instead, and must not show in the answer.
  const FileSystemName parts = ParseFileSystemName(name);
  const bool is_elsewhere = parts.account != account_ || parts.region != network_.region;
  if (!parts.account.empty() && is_elsewhere && MayNameResource(name))
    return AddImplied({action_, name});
  const std::string id = PlainId(name);
  if (!id.empty()) return checks_.push_back(OnFileSystem(id));
  AccessCheck creation = OnFileSystem("");
  creation.action = "elasticfilesystem:CreateFileSystem";
  AddImplied(std::move(creation));
  AddKmsKey(TextIn(*destination, "KmsKeyId"));
}

}  // namespace

absl::StatusOr<AccessChecks> AccessChecksOf(const ApiRequest& request, const ApiAction& action) {
  return CheckFinder(request, action).Find();
}

bool MayUse(const Caller& caller, const Network& network, const std::string& action,
            const pb::EfsFileSystem& file_system) {
  std::string arn = policy::FileSystemArn(network.region, caller.account, file_system.id());
  return !FindDenied(caller, caller.policy, {CheckOn(action, std::move(arn), file_system)});
}

}  // namespace openefs::control::efs
