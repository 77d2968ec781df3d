#include "control/api/cloudwatch/cloudwatch.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cstring>
#include <utility>
#include "absl/time/time.h"
#include "control/api/cloudwatch/actions.h"
#include "control/api/cloudwatch/shapes.h"
#include "control/api/protocol/cbor.h"
#include "control/api/protocol/model.h"
#include "control/api/protocol/protocol.h"
#include "control/web/http/uri.h"
#include "control/web/http/xml.h"

namespace openefs::control::cloudwatch {
namespace {

namespace json = boost::json;

constexpr char kXmlns[] = "http://monitoring.amazonaws.com/doc/2010-08-01/";

constexpr Action kActions[] = {
    {"GetMetricData", "MetricDataQueries! StartTime! EndTime! NextToken ScanBy MaxDatapoints",
     GetMetricData},
    {"GetMetricStatistics",
     "Namespace! MetricName! Dimensions StartTime! EndTime! Period! Statistics ExtendedStatistics "
     "Unit",
     GetMetricStatistics},
    {"ListMetrics", "Namespace MetricName Dimensions NextToken RecentlyActive", ListMetrics},
};

const Model& GetModel() {
  static const auto* model = new Model(kShapes, "InvalidParameterValue", "MissingParameter");
  return *model;
}

const Action* FindAction(const std::string& name) {
  for (const Action& action : kActions) {
    if (action.name == name) return &action;
  }
  return nullptr;
}

ApiError InvalidAction() {
  return {400,
          "InvalidAction",
          "Only the CloudWatch actions GetMetricData, GetMetricStatistics and ListMetrics are "
          "supported.",
          {}};
}

std::variant<Request, ApiError> DecodeForm(const std::string& body) {
  const auto pairs = ParsePairs(body);
  if (!pairs) return ApiError{400, "MalformedQueryString", "The form can't be decoded.", {}};
  const Form::Fields fields(pairs->begin(), pairs->end());
  const Form form(&fields);
  const Action* action = FindAction(form.Text("Action"));
  if (action == nullptr) return InvalidAction();
  return Request{action, GetModel().FromForm(form, action->members)};
}

std::variant<Request, ApiError> DecodeJson(const std::string& target, const std::string& body) {
  const Action* action = FindAction(target.substr(std::strlen(kCloudWatchTarget)));
  if (action == nullptr) return InvalidAction();
  json::error_code error;
  json::value value = json::parse(body, error);
  if (!error && value.is_object()) return Request{action, std::move(value.get_object())};
  return ApiError{400, "SerializationException", "The body must be a JSON object.", {}};
}

std::variant<Request, ApiError> DecodeRpcV2(const HttpRequest& request) {
  constexpr std::string_view kPrefix = "/service/GraniteServiceVersion20100801/operation/";
  const std::string path(PathOf(request.target));
  const Action* action =
      path.starts_with(kPrefix) ? FindAction(path.substr(kPrefix.size())) : nullptr;
  if (action == nullptr) return InvalidAction();
  absl::StatusOr<json::object> body = DecodeCbor(request.body);
  if (body.ok()) return Request{action, *std::move(body)};
  return ApiError{400, "SerializationException", std::string(body.status().message()), {}};
}

std::string TextOf(const json::value& value, bool is_time) {
  if (value.is_string()) return std::string(value.get_string());
  if (!is_time) return json::serialize(value);
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::FromUnixSeconds(value.as_int64()),
                          absl::UTCTimeZone());
}

std::string MembersAsXml(const json::object& members);

std::string AsXml(const char* name, const json::value& value, bool is_time) {
  if (value.is_object()) return XmlTree(name, MembersAsXml(value.get_object()));
  if (!value.is_array()) return XmlText(name, TextOf(value, is_time));
  std::string items;
  for (const json::value& item : value.get_array()) items += AsXml("member", item, is_time);
  return XmlTree(name, items);
}

std::string MembersAsXml(const json::object& members) {
  std::string xml;
  for (const auto& member : members) {
    xml += AsXml(member.key_c_str(), member.value(), member.key().starts_with("Timestamp"));
  }
  return xml;
}

}  // namespace

std::variant<Request, ApiError> Decode(const HttpRequest& request) {
  const Protocol protocol = ProtocolOf(request);
  if (protocol == Protocol::kCbor) return DecodeRpcV2(request);
  if (protocol != Protocol::kQueryJson) return DecodeForm(request.body);
  return DecodeJson(*request.Header("x-amz-target"), request.body);
}

std::span<const Action> AllActions() { return kActions; }

ApiResult RunAction(const ApiRequest& request, const Action& action) {
  const auto read = GetModel().Read(request, action.members);
  if (const auto* error = std::get_if<ApiError>(&read)) return *error;
  const efs::Input input(&std::get<json::object>(read));
  return efs::RunAction(request, input, /*fresh_id=*/"", action.meaning);
}

HttpResponse RenderAsXml(const std::string& action, const ApiReply& reply,
                         const std::string& request_id) {
  return RenderQueryReply(kXmlns, action, MembersAsXml(reply.body->as_object()), request_id);
}

}  // namespace openefs::control::cloudwatch
