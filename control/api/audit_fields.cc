#include "control/api/audit_fields.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "control/api/backup/access_checks.h"
#include "control/api/backup/actions.h"
#include "control/api/backup/model.h"
#include "control/api/efs/access_checks.h"
#include "control/api/efs/model.h"
#include "control/web/http/json_text.h"
#include "control/web/http/uri.h"
#include "proto/replication.pb.h"

namespace openefs::control {
namespace {

// CloudTrail also counts the cryptographic operations of KMS as reads.
constexpr const char* kReadOnlyVerbs[] = {"Describe", "Get",     "List",           "Lookup",
                                          "Decrypt",  "Encrypt", "GenerateDataKey"};

// A form may carry the fields of a signature.
constexpr const char* kSecretMemberPrefixes[] = {"Plaintext",   "CiphertextBlob", "GrantTokens",
                                                 "PeerRequest", "SecurityToken",  "Signature",
                                                 "X-Amz-"};

bool IsBackupAction(const ApiAction& action) {
  return std::string_view(action.service) == backup::kService;
}

// CloudTrail writes "FileSystemId" as "fileSystemId".
std::string LowerCamelCase(std::string name) {
  if (!name.empty()) name[0] = absl::ascii_tolower(name[0]);
  return name;
}

bool EndsReplication(const boost::json::object& members) {
  std::string bytes;
  pb::PeerRequest request;
  return absl::Base64Unescape(TextIn(members, "PeerRequest"), &bytes) &&
         request.ParseFromString(bytes) && request.end();
}

void AuditReplyIds(const boost::json::object& reply, AuditRecord& record) {
  for (const auto& [key, value] : reply) {
    if (key == "KeyMetadata") AuditReplyIds(value.as_object(), record);
    // Nobody can look up the id of an NFS client after its eviction.
    const bool identifies = key.ends_with("Id") || key.ends_with("Arn") || key == "ClientName" ||
                            key == "ClientAddress";
    if (!value.is_string() || !identifies) continue;
    record.response[LowerCamelCase(std::string(key))] = value;
    if (key.ends_with("Arn"))
      record.resources.emplace(std::string(value.get_string()), TextIn(reply, "Name"));
  }
}

}  // namespace

bool IsReadOnlyAction(const std::string& name) {
  return std::ranges::any_of(kReadOnlyVerbs,
                             [&](const char* verb) { return name.starts_with(verb); });
}

std::string ClaimedAction(const HttpRequest& request, const Router& router) {
  constexpr size_t kFormHeadBytes = 100;  // SDKs send the action first
  if (const std::string* target = request.Header("x-amz-target"))
    return target->substr(target->rfind('.') + 1);
  if (const auto match = router.Find(request.method, PathOf(request.target)))
    return match->action->name;
  const auto first =
      ParsePairs(request.body.substr(0, std::min(request.body.find('&'), kFormHeadBytes)));
  return first && !first->empty() && first->front().first == "Action" ? first->front().second
                                                                      : "Unknown";
}

absl::StatusOr<AccessChecks> AccessChecksOfRestCall(const ApiRequest& request,
                                                    const ApiAction& action) {
  return IsBackupAction(action) ? backup::AccessChecksOf(request, action)
                                : efs::AccessChecksOf(request, action);
}

boost::json::object MembersOfRestCall(const ApiRequest& request, const ApiAction& action) {
  return IsBackupAction(action) ? backup::BackupModel().Find(request, action.members)
                                : efs::FindMembers(request, action.members);
}

void AuditRestCall(const ApiRequest& request, const ApiAction& action, AuditRecord& record) {
  AuditAction(action.service, action.name, MembersOfRestCall(request, action), record);
}

void AuditAction(const std::string& service, const std::string& action,
                 const boost::json::object& members, AuditRecord& record) {
  record.service = service;
  AuditRequest(action, members, record);
  // A peer fetches every batch of changes with this action.
  if (record.name == "ReplicationRead") record.read_only = !EndsReplication(members);
}

void AuditRequest(const std::string& action, const boost::json::object& members,
                  AuditRecord& record) {
  record.name = action;
  record.read_only = IsReadOnlyAction(action);
  for (const auto& member : members) {
    const std::string key(member.key());
    const auto begins_key = [&](const char* prefix) {
      return absl::StartsWithIgnoreCase(key, prefix);
    };
    // No action reads a name in lower case, and it must not replace the member that the action
    // read.
    if (member.value().is_null() || key == LowerCamelCase(key)) continue;
    if (std::ranges::none_of(kSecretMemberPrefixes, begins_key))
      record.parameters[LowerCamelCase(key)] = member.value();
  }
}

void AuditResources(const AccessChecks& checks, AuditRecord& record) {
  for (const AccessCheck& check : checks) {
    if (check.implied || check.resource.ends_with('*')) continue;
    const auto name = check.context.find(std::string(policy::kResourceTagPrefix) + "name");
    record.resources.emplace(check.resource, name == check.context.end() ? "" : name->second);
  }
}

void AuditResult(const ApiResult& result, AuditRecord& record) {
  record.stage = pb::AuditEvent::FINISHED;
  if (const auto* error = std::get_if<ApiError>(&result)) {
    if (error->status < 500) record.stage = pb::AuditEvent::REFUSED;  // a 5xx may have taken effect
    record.error_code = error->code;
    record.error_message = error->message;
  } else if (const auto& body = std::get<ApiReply>(result).body; body && body->is_object()) {
    AuditReplyIds(body->get_object(), record);
  }
}

}  // namespace openefs::control
