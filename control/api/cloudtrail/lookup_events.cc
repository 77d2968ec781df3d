#include "control/api/cloudtrail/lookup_events.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/time/time.h"
#include "control/api/efs/input.h"
#include "control/api/openefs/actions.h"
#include "control/api/protocol/model.h"
#include "control/api/protocol/page_marker.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/audit/audit_log.h"
#include "control/web/http/json_text.h"

namespace openefs::control::cloudtrail {
namespace {

namespace json = boost::json;

constexpr int64_t kEndOfYear9999 = 253'402'300'799;

constexpr Shape kLookupShapes[] = {
    Choice("AttributeKey",
           "EventId|EventName|ReadOnly|Username|ResourceType|ResourceName|EventSource|AccessKeyId"),
    Text("AttributeValue", 1, 2'000),
    {"EndTime", Kind::kTime, 0, kEndOfYear9999},
    Choice("EventCategory", "insight"),
    Structure("LookupAttribute", "AttributeKey! AttributeValue!"),
    List("LookupAttributes", "LookupAttribute", 0, 8),
    Whole("MaxResults", 1, 50),
    Text("NextToken", 1, 2'000),
    {"StartTime", Kind::kTime, 0, kEndOfYear9999},
};

// Saturates in the year 2262.
uint64_t UnixNanosOf(int64_t seconds) {
  return static_cast<uint64_t>(absl::ToUnixNanos(absl::FromUnixSeconds(seconds)));
}

std::variant<AuditQuery, ApiError> ReadAuditQuery(const efs::Input& input, const Caller& caller) {
  AuditQuery query;
  if (!api::IsAdministrator(caller)) query.account = caller.account;
  if (input.Has("MaxResults")) query.limit = static_cast<size_t>(input.Number("MaxResults"));
  query.oldest_ns = UnixNanosOf(input.Number("StartTime"));
  if (input.Has("EndTime")) query.newest_ns = UnixNanosOf(input.Number("EndTime") + 1) - 1;
  if (query.oldest_ns > query.newest_ns) {
    return ApiError{400, "InvalidTimeRangeException", "StartTime must not be after EndTime.", {}};
  }
  uint64_t next_ns = UINT64_MAX;
  if (input.Has("NextToken") && !absl::SimpleAtoi(input.Text("NextToken"), &next_ns)) {
    return InvalidMarker("NextToken", "InvalidNextTokenException");
  }
  query.newest_ns = std::min(query.newest_ns, next_ns);
  for (const efs::Input& attribute : input.Parts("LookupAttributes")) {
    query.attributes.emplace(attribute.Text("AttributeKey"), attribute.Text("AttributeValue"));
  }
  return query;
}

json::object DescribeEvent(const json::object& record) {
  json::array resources;
  for (const json::value& each : record.at("resources").as_array()) {
    resources.push_back({{"ResourceType", TextIn(each.as_object(), "type")},
                         {"ResourceName", ResourceIdOfArn(TextIn(each.as_object(), "ARN"))}});
  }
  absl::Time time;
  absl::ParseTime(absl::RFC3339_sec, TextIn(record, "eventTime"), &time, nullptr);
  json::object event{{"EventId", record.at("eventID")},
                     {"EventName", record.at("eventName")},
                     {"EventSource", record.at("eventSource")},
                     {"EventTime", absl::ToUnixSeconds(time)},
                     {"ReadOnly", json::serialize(record.at("readOnly"))},
                     {"Resources", std::move(resources)},
                     {"CloudTrailEvent", json::serialize(record)}};
  const json::object& identity = record.at("userIdentity").as_object();
  if (const auto* user = identity.if_contains("userName")) event["Username"] = *user;
  if (const auto* key = identity.if_contains("accessKeyId")) event["AccessKeyId"] = *key;
  return event;
}

}  // namespace

// Some SDKs put a Java package before the name.
bool IsLookupEvents(const std::string& target) {
  return absl::EndsWith(target, "CloudTrail_20131101.LookupEvents");
}

ApiResult LookupEvents(const ApiRequest& request) {
  static const auto* model = new Model(kLookupShapes, "ValidationException");
  const auto read =
      model->Read(request, "LookupAttributes StartTime EndTime EventCategory MaxResults NextToken");
  if (const auto* error = std::get_if<ApiError>(&read)) return *error;
  const efs::Input input(&std::get<json::object>(read));
  if (input.Has("EventCategory")) {
    return ApiError{400, "InvalidEventCategoryException", "Insights events are not recorded.", {}};
  }
  const auto query = ReadAuditQuery(input, request.caller);
  if (const auto* error = std::get_if<ApiError>(&query)) return *error;
  const auto page = SearchAuditLog(request.services.metadata, std::get<AuditQuery>(query));
  if (!page.ok()) return ErrorOf(page.status());
  json::object reply;
  json::array& events = reply["Events"].emplace_array();
  for (const json::object& record : page->records) events.push_back(DescribeEvent(record));
  if (page->next_ns) reply["NextToken"] = std::to_string(*page->next_ns);
  return ApiReply{200, std::move(reply)};
}

}  // namespace openefs::control::cloudtrail
