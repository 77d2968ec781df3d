#include "control/file_systems/audit/audit_record.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "common/policy/arn.h"
#include "common/text.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

// Owns the events of callers without an account. It has the length of an account number.
constexpr char kUnidentifiedAccount[] = "unidentified";

// Together these stay below the 16 KiB that the system group accepts.
constexpr size_t kAuditTextBytes = 256;
constexpr size_t kAuditMessageBytes = 512;
constexpr size_t kAuditParameterBytes = 4'096;
constexpr size_t kAuditResponseBytes = 1'024;
constexpr size_t kAuditResourceBytes = 2'048;

std::string AuditText(const std::string& text, size_t max_bytes = kAuditTextBytes) {
  return ToValidUtf8(EscapeUnprintable(text.substr(0, max_bytes)), max_bytes);
}

// Keeps the smallest members, so that a long policy cannot displace an id.
json::value MembersWithin(const json::object& members, size_t max_bytes) {
  if (members.empty()) return nullptr;
  std::multimap<size_t, const json::key_value_pair*> by_size;
  for (const auto& member : members) {
    const std::string text =
        ToValidUtf8(json::serialize(json::object{{member.key(), member.value()}}));
    if (text.size() > max_bytes) continue;
    // Boost reads 1e999 as infinity, and writes that as invalid JSON.
    json::error_code unreadable;
    json::parse(text, unreadable);
    if (!unreadable) by_size.emplace(text.size(), &member);
  }
  json::object kept;
  for (const auto& [bytes, member] : by_size) {
    if (bytes > max_bytes) break;
    max_bytes -= bytes;
    kept[member->key()] = member->value();
  }
  if (kept.size() < members.size()) kept["omitted"] = true;
  return kept;
}

json::object UserIdentityOf(const Caller& caller) {
  json::object identity{{"type", "Unknown"}};
  if (!caller.access_key.empty()) identity["accessKeyId"] = AuditText(caller.access_key);
  if (caller.account.empty()) return identity;
  identity["accountId"] = caller.account;
  identity["userName"] = AuditText(caller.role.empty() ? caller.user : caller.role);
  if (caller.access_key.empty()) {
    identity["type"] = "HostUser";
  } else {
    identity["type"] = caller.role.empty() ? "IAMUser" : "Role";
    identity["arn"] = AuditText(policy::PrincipalArn(caller.account, caller.user, caller.role));
  }
  return identity;
}

const char* ResourceTypeOf(const std::string& arn) {
  constexpr std::pair<const char*, const char*> kTypes[] = {
      {":file-system/", "AWS::EFS::FileSystem"},
      {":access-point/", "AWS::EFS::AccessPoint"},
      {":security-group/", "AWS::EC2::SecurityGroup"},
      {":vpc/", "AWS::EC2::VPC"},
      {":key/", "AWS::KMS::Key"},
      {":alias/", "AWS::KMS::Alias"},
      {":backup-vault:", "AWS::Backup::BackupVault"},
      {":backup-plan:", "AWS::Backup::BackupPlan"},
      {":recovery-point:", "AWS::Backup::RecoveryPoint"}};
  for (const auto& [part, type] : kTypes) {
    if (arn.find(part) != std::string::npos) return type;
  }
  return nullptr;
}

json::array EncodeResources(const AuditRecord& record) {
  json::array resources;
  size_t bytes = 0;
  for (const auto& [arn, name] : record.resources) {
    json::object resource{{"ARN", AuditText(arn)}};
    if (const char* type = ResourceTypeOf(arn)) resource["type"] = type;
    if (!name.empty()) resource["name"] = AuditText(name);
    bytes += json::serialize(resource).size();
    if (bytes > kAuditResourceBytes) break;
    resources.push_back(std::move(resource));
  }
  return resources;
}

}  // namespace

pb::AuditEvent EncodeAuditEvent(const AuditRecord& record) {
  const std::string& account = record.caller.account;
  json::object fields{
      {"eventVersion", "1.08"},
      {"userIdentity", UserIdentityOf(record.caller)},
      {"eventSource",
       record.service == "openefs" ? record.service : AuditText(record.service) + ".amazonaws.com"},
      {"eventName", AuditText(record.name)},
      {"awsRegion", AuditText(record.region)},
      {"sourceIPAddress", AuditText(record.caller.address)},
      {"userAgent", AuditText(record.user_agent)},
      {"requestParameters", MembersWithin(record.parameters, kAuditParameterBytes)},
      {"responseElements", MembersWithin(record.response, kAuditResponseBytes)},
      {"requestID", record.id},
      {"eventID", record.id},
      {"readOnly", record.read_only},
      {"resources", EncodeResources(record)},
      {"eventType", "AwsApiCall"},
      {"managementEvent", true},
      {"eventCategory", "Management"}};
  if (!account.empty()) fields["recipientAccountId"] = account;
  if (record.stage == pb::AuditEvent::STARTED) fields["errorCode"] = "OutcomeUnknown";
  if (!record.error_code.empty()) fields["errorCode"] = record.error_code;
  if (!record.error_message.empty()) {
    fields["errorMessage"] = AuditText(record.error_message, kAuditMessageBytes);
  }
  if (record.dropped_before > 0) {
    fields["additionalEventData"] = json::object{{"droppedEvents", record.dropped_before}};
  }
  pb::AuditEvent event;
  event.set_id(record.id);
  event.set_account(account.empty() ? kUnidentifiedAccount : account);
  event.set_stage(record.stage);
  event.set_record(ToValidUtf8(json::serialize(fields)));
  return event;
}

}  // namespace openefs::control
