#include "control/api/protocol/protocol.h"

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "common/text.h"
#include "control/api/protocol/cbor.h"
#include "control/web/http/xml.h"

namespace openefs::control {
namespace {

constexpr char kErrorType[] = "x-amzn-ErrorType";
constexpr char kSmithyProtocol[] = "smithy-protocol";
constexpr char kRpcV2Cbor[] = "rpc-v2-cbor";

const char* JsonType(Protocol protocol) {
  if (protocol == Protocol::kQueryJson) return "application/x-amz-json-1.0";
  return protocol == Protocol::kJson ? "application/x-amz-json-1.1" : "application/json";
}

struct Code {
  int status;
  const char* code;
};

Code JsonCode(SignatureError::Kind kind) {
  switch (kind) {
    case SignatureError::Kind::kMissing:
      return {403, "MissingAuthenticationTokenException"};
    case SignatureError::Kind::kIncomplete:
      return {403, "IncompleteSignatureException"};
    case SignatureError::Kind::kUnknownKey:
      return {403, "UnrecognizedClientException"};
    case SignatureError::Kind::kExpired:
    case SignatureError::Kind::kMismatch:
      break;
  }
  return {403, "InvalidSignatureException"};
}

Code QueryCode(SignatureError::Kind kind) {
  switch (kind) {
    case SignatureError::Kind::kMissing:
      return {403, "MissingAuthenticationToken"};
    case SignatureError::Kind::kIncomplete:
      return {400, "IncompleteSignature"};
    case SignatureError::Kind::kUnknownKey:
      return {403, "InvalidClientTokenId"};
    case SignatureError::Kind::kExpired:
    case SignatureError::Kind::kMismatch:
      break;
  }
  return {403, "SignatureDoesNotMatch"};
}

Code Ec2Code(SignatureError::Kind kind) {
  switch (kind) {
    case SignatureError::Kind::kIncomplete:
      return {400, "IncompleteSignature"};
    case SignatureError::Kind::kExpired:
      return {400, "RequestExpired"};
    case SignatureError::Kind::kMissing:
    case SignatureError::Kind::kUnknownKey:
    case SignatureError::Kind::kMismatch:
      break;
  }
  return {401, "AuthFailure"};
}

ApiError ToError(const Code& code, const SignatureError& error) {
  return {code.status, code.code, error.message, {}};
}

// Messages quote the request, and clients print them. Some have several lines.
std::string EscapeErrorMessage(const std::string& message) {
  std::vector<std::string> lines = absl::StrSplit(message, '\n');
  for (std::string& line : lines) line = EscapeUnprintable(line);
  return absl::StrJoin(lines, "\n");
}

HttpResponse RenderJsonError(const ApiError& error) {
  boost::json::object body{{"ErrorCode", error.code},
                           {"Message", EscapeErrorMessage(error.message)}};
  for (const auto& [name, value] : error.fields) body[name] = value;
  return {error.status,
          {{"Content-Type", "application/json"}, {kErrorType, error.code}},
          boost::json::serialize(body)};
}

HttpResponse RenderKmsError(const ApiError& error) {
  const boost::json::object body{{"__type", error.code},
                                 {"message", EscapeErrorMessage(error.message)}};
  return {error.status,
          {{"Content-Type", JsonType(Protocol::kJson)}, {kErrorType, error.code}},
          boost::json::serialize(body)};
}

// Clients choose the class of an exception by the name that its shape has in CloudWatch's model.
std::string ShapeOfError(const std::string& code) {
  if (code == "MissingParameter") return "MissingRequiredParameterException";
  return code.starts_with("InvalidParameter") ? code + "Exception" : code;
}

const char* FaultOf(const ApiError& error) { return error.status < 500 ? "Sender" : "Receiver"; }

HttpResponse RenderCloudWatchError(Protocol protocol, const ApiError& error) {
  const boost::json::object body{{"__type", "com.amazonaws.cloudwatch#" + ShapeOfError(error.code)},
                                 {"message", EscapeErrorMessage(error.message)}};
  HttpResponse response = RenderReply(protocol, {error.status, boost::json::value(body)});
  response.headers.emplace_back("x-amzn-query-error",
                                absl::StrCat(error.code, ";", FaultOf(error)));
  return response;
}

HttpResponse RenderXml(int status, const std::string& text) {
  // XML 1.0 2.2 forbids these two characters. One in a tag would make a whole listing unreadable.
  const std::string xml =
      absl::StrReplaceAll(ToValidUtf8(text), {{"\ufffe", "\ufffd"}, {"\uffff", "\ufffd"}});
  return {status,
          {{"Content-Type", "text/xml;charset=UTF-8"}},
          absl::StrCat(R"(<?xml version="1.0" encoding="UTF-8"?>)", "\n", xml)};
}

std::string Element(const char* name, const std::string& text) {
  const std::string escaped = absl::StrReplaceAll(
      text, {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}, {"'", "&apos;"}});
  return absl::StrCat("<", name, ">", escaped, "</", name, ">");
}

std::string QueryErrorBody(const ApiError& error, const std::string& request_id) {
  return absl::StrCat(R"(<ErrorResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><Error>)",
                      Element("Type", FaultOf(error)), Element("Code", error.code),
                      Element("Message", EscapeErrorMessage(error.message)), "</Error>",
                      Element("RequestId", request_id), "</ErrorResponse>");
}

std::string Ec2ErrorBody(const ApiError& error, const std::string& request_id) {
  return absl::StrCat("<Response><Errors><Error>", Element("Code", error.code),
                      Element("Message", EscapeErrorMessage(error.message)), "</Error></Errors>",
                      Element("RequestID", request_id), "</Response>");
}

}  // namespace

Protocol ProtocolOf(const HttpRequest& request) {
  const std::string* smithy = request.Header(kSmithyProtocol);
  if (smithy != nullptr && *smithy == kRpcV2Cbor) return Protocol::kCbor;
  if (const std::string* target = request.Header("x-amz-target")) {
    return target->starts_with(kCloudWatchTarget) ? Protocol::kQueryJson : Protocol::kJson;
  }
  const std::string* type = request.Header("content-type");
  const bool form =
      type != nullptr && absl::StartsWithIgnoreCase(*type, "application/x-www-form-urlencoded");
  if (!form || request.method != "POST") return Protocol::kRestJson;
  const std::string* authorization = request.Header("authorization");
  const bool ec2 =
      authorization != nullptr && absl::StrContains(*authorization, "/ec2/aws4_request");
  return ec2 ? Protocol::kEc2 : Protocol::kQuery;
}

HttpResponse RenderReply(Protocol protocol, const ApiReply& reply) {
  if (!reply.binary.empty()) {
    return {reply.status, {{"Content-Type", "application/octet-stream"}}, reply.binary};
  }
  if (!reply.body || reply.status == 204) return {reply.status, {}, ""};
  if (protocol == Protocol::kCbor) {
    return {reply.status,
            {{"Content-Type", "application/cbor"}, {kSmithyProtocol, kRpcV2Cbor}},
            EncodeCbor(reply.body->as_object())};
  }
  return {reply.status,
          {{"Content-Type", JsonType(protocol)}},
          EscapeUnprintableInJson(boost::json::serialize(*reply.body))};
}

HttpResponse RenderQueryReply(const char* xmlns, const std::string& action,
                              const std::string& result, const std::string& request_id) {
  return RenderXml(200, absl::StrCat("<", action, "Response xmlns=\"", xmlns, "\">",
                                     XmlTree((action + "Result").c_str(), result),
                                     XmlTree("ResponseMetadata", XmlText("RequestId", request_id)),
                                     "</", action, "Response>"));
}

HttpResponse RenderEc2Reply(const std::string& action, const std::string& result,
                            const std::string& request_id) {
  return RenderXml(
      200,
      absl::StrCat("<", action, R"(Response xmlns="http://ec2.amazonaws.com/doc/2016-11-15/">)",
                   XmlText("requestId", request_id), result, "</", action, "Response>"));
}

HttpResponse RenderError(Protocol protocol, const ApiError& error, const std::string& request_id) {
  if (protocol == Protocol::kRestJson) return RenderJsonError(error);
  if (protocol == Protocol::kJson) return RenderKmsError(error);
  if (IsCloudWatchOnly(protocol)) return RenderCloudWatchError(protocol, error);
  const auto body = protocol == Protocol::kEc2 ? Ec2ErrorBody : QueryErrorBody;
  return RenderXml(error.status, body(error, request_id));
}

ApiError ErrorOf(Protocol protocol, const SignatureError& error) {
  switch (protocol) {
    case Protocol::kRestJson:
      return ToError(JsonCode(error.kind), error);
    case Protocol::kJson:
      return ToError({400, JsonCode(error.kind).code}, error);
    case Protocol::kCbor:
    case Protocol::kQueryJson:
    case Protocol::kQuery:
      return ToError(QueryCode(error.kind), error);
    case Protocol::kEc2:
    default:
      return ToError(Ec2Code(error.kind), error);
  }
}

ApiError AccessDenied(Protocol protocol, std::string message) {
  const bool is_query = protocol == Protocol::kQuery || IsCloudWatchOnly(protocol);
  const char* code = is_query                     ? "AccessDenied"
                     : protocol == Protocol::kEc2 ? "UnauthorizedOperation"
                                                  : "AccessDeniedException";
  return {protocol == Protocol::kJson ? 400 : 403, code, std::move(message), {}};
}

}  // namespace openefs::control
