#include "control/file_systems/audit/audit_log.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <utility>

#include "absl/time/time.h"
#include "common/assign_or_return.h"
#include "control/core/records/system_client.h"
#include "control/web/http/json_text.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

constexpr int kAuditPagesPerSearch = 20;  // keeps a worker of the API for a fraction of a second
constexpr size_t kAuditRecordDepth = 64;  // a record nests a request, which has up to 32 levels

absl::StatusOr<pb::OperationResult> RunAuditOperation(metadata::MetadataClient& client,
                                                      pb::Operation operation, int64_t patience_ms,
                                                      std::shared_ptr<StopSignal> signal) {
  return Execute(client, kSystemGroup, std::move(operation),
                 {.signal = std::move(signal), .timeout_ms = patience_ms});
}

absl::StatusOr<json::object> DecodeAuditEvent(const pb::AuditEvent& event) {
  json::parse_options options;
  options.max_depth = kAuditRecordDepth;
  json::error_code error;
  json::value record = json::parse(event.record(), error, {}, options);
  if (!record.is_object())
    return absl::DataLossError("audit event " + event.id() + " is malformed");
  record.get_object()["eventTime"] = absl::FormatTime(
      "%Y-%m-%dT%H:%M:%SZ", absl::FromUnixNanos(static_cast<int64_t>(event.time_ns())),
      absl::UTCTimeZone());
  return std::move(record.get_object());
}

bool HasTextMember(const json::value& members, const std::string& text) {
  return members.is_object() && std::ranges::any_of(members.get_object(), [&](const auto& member) {
           return member.value().is_string() && member.value().get_string() == text;
         });
}

// Mount targets and snapshots have no ARN, so parameters count too.
bool MentionsResource(const json::object& record, const std::string& name) {
  const auto is_named = [&](const json::value& resource) {
    return HasTextMember(resource, name) ||
           ResourceIdOfArn(TextIn(resource.as_object(), "ARN")) == name;
  };
  return std::ranges::any_of(record.at("resources").as_array(), is_named) ||
         HasTextMember(record.at("requestParameters"), name) ||
         HasTextMember(record.at("responseElements"), name);
}

bool HasLookupAttribute(const json::object& record, const std::string& key,
                        const std::string& value) {
  const json::object& identity = record.at("userIdentity").as_object();
  if (key == "AccessKeyId") return TextIn(identity, "accessKeyId") == value;
  if (key == "Username") return TextIn(identity, "userName") == value;
  if (key == "EventId") return TextIn(record, "eventID") == value;
  if (key == "EventName") return TextIn(record, "eventName") == value;
  if (key == "EventSource") return TextIn(record, "eventSource") == value;
  if (key == "ReadOnly") return value == (record.at("readOnly").as_bool() ? "true" : "false");
  return MentionsResource(record, value);  // ResourceName and ResourceType
}

}  // namespace

absl::Status WriteAuditRecord(metadata::MetadataClient& client, const AuditRecord& record,
                              int64_t patience_ms, std::shared_ptr<StopSignal> signal) {
  return WriteAuditEvent(client, EncodeAuditEvent(record), patience_ms, std::move(signal));
}

absl::Status WriteAuditEvent(metadata::MetadataClient& client, pb::AuditEvent event,
                             int64_t patience_ms, std::shared_ptr<StopSignal> signal) {
  pb::Operation put;
  *put.mutable_put_audit_event()->mutable_event() = std::move(event);
  return RunAuditOperation(client, std::move(put), patience_ms, std::move(signal)).status();
}

absl::StatusOr<AuditPage> SearchAuditLog(metadata::MetadataClient& client,
                                         const AuditQuery& query) {
  AuditPage found{.records = {}, .next_ns = query.newest_ns};
  for (int page = 0; page < kAuditPagesPerSearch && found.next_ns; ++page) {
    pb::Operation read;
    read.mutable_read_audit_events()->set_account(query.account);
    read.mutable_read_audit_events()->set_newest_ns(*found.next_ns);
    read.mutable_read_audit_events()->set_oldest_ns(query.oldest_ns);
    OPENEFS_ASSIGN_OR_RETURN(
        const auto result,
        RunAuditOperation(client, std::move(read), kApiPatienceMs, std::make_shared<StopSignal>()));
    for (const pb::AuditEvent& event : result.audit_events().events()) {
      if (found.records.size() == query.limit) return found;
      OPENEFS_ASSIGN_OR_RETURN(json::object record, DecodeAuditEvent(event));
      const auto matches = [&](const auto& each) {
        return HasLookupAttribute(record, each.first, each.second);
      };
      if (std::ranges::all_of(query.attributes, matches))
        found.records.push_back(std::move(record));
      found.next_ns = event.time_ns() - 1;
    }
    if (result.audit_events().end()) found.next_ns.reset();
  }
  return found;
}

std::string ResourceIdOfArn(const std::string& arn) {
  return arn.substr(arn.find_last_of(":/") + 1);
}

}  // namespace openefs::control
