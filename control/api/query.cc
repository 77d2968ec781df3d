#include "control/api/query.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "control/api/ec2/actions.h"
#include "control/api/protocol/fresh_id.h"
#include "control/api/protocol/protocol.h"
#include "control/api/sts/actions.h"
#include "control/core/resources/metadata_error.h"
#include "control/web/http/text.h"
#include "control/web/http/xml_fields.h"

namespace openefs::control {
namespace {

constexpr QueryAction kEc2Actions[] = {
    {"AuthorizeSecurityGroupEgress", ec2::AuthorizeSecurityGroupEgress},
    {"AuthorizeSecurityGroupIngress", ec2::AuthorizeSecurityGroupIngress},
    {"CreateSecurityGroup", ec2::CreateSecurityGroup},
    {"CreateTags", ec2::CreateTags},
    {"DeleteSecurityGroup", ec2::DeleteSecurityGroup},
    {"DeleteTags", ec2::DeleteTags},
    {"DescribeAvailabilityZones", ec2::DescribeAvailabilityZones},
    {"DescribeNetworkInterfaces", ec2::DescribeNetworkInterfaces},
    {"DescribeSecurityGroupRules", ec2::DescribeSecurityGroupRules},
    {"DescribeSecurityGroups", ec2::DescribeSecurityGroups},
    {"DescribeSubnets", ec2::DescribeSubnets},
    {"DescribeVpcAttribute", ec2::DescribeVpcAttribute},
    {"DescribeVpcs", ec2::DescribeVpcs},
    {"ModifySecurityGroupRules", ec2::ModifySecurityGroupRules},
    {"RevokeSecurityGroupEgress", ec2::RevokeSecurityGroupEgress},
    {"RevokeSecurityGroupIngress", ec2::RevokeSecurityGroupIngress},
    {"UpdateSecurityGroupRuleDescriptionsEgress", ec2::UpdateSecurityGroupRuleDescriptionsEgress},
    {"UpdateSecurityGroupRuleDescriptionsIngress", ec2::UpdateSecurityGroupRuleDescriptionsIngress},
};

constexpr char kStsXmlns[] = "https://sts.amazonaws.com/doc/2011-06-15/";
constexpr QueryAction kStsActions[] = {
    {"GetCallerIdentity", sts::GetCallerIdentity},
};

const QueryAction* FindAction(Protocol protocol, const std::string& name) {
  const auto find = [&](const auto& actions) -> const QueryAction* {
    const auto* found = std::find_if(std::begin(actions), std::end(actions),
                                     [&](const QueryAction& one) { return one.name == name; });
    return found == std::end(actions) ? nullptr : found;
  };
  return protocol == Protocol::kEc2 ? find(kEc2Actions) : find(kStsActions);
}

std::optional<ApiError> CheckFields(const Form::Fields& fields) {
  for (const auto& [name, value] : fields) {
    if (IsUtf8(value) && !HasControlCharacters(value)) continue;
    return ApiError{400, "InvalidParameterValue", "A parameter value is not plain text", {}};
  }
  return std::nullopt;
}

QueryResult Run(Protocol protocol, const Form::Fields& fields, const Caller& caller,
                const ApiServices& services) {
  if (auto error = CheckFields(fields)) return *std::move(error);
  const Form form(&fields);
  const std::string name = form.Text("Action");
  const QueryAction* action = FindAction(protocol, name);
  if (action == nullptr) {
    return ApiError{
        400, "InvalidAction", "The action " + name + " is not valid for this web service.", {}};
  }
  if (form.Text("DryRun") == "true") {
    return ApiError{
        412, "DryRunOperation", "Request would have succeeded, but DryRun flag is set.", {}};
  }
  const std::string fresh_id = FreshId(services.random);
  QueryResult result;
  const absl::Status status = Decide(services.records, [&](Draft& records) {
    result = action->run({form, caller, services, records, fresh_id});
    return std::holds_alternative<std::string>(result);
  });
  if (!status.ok()) return ErrorOf(status);
  return result;
}

}  // namespace

std::span<const QueryAction> Ec2Actions() { return kEc2Actions; }
std::span<const QueryAction> StsActions() { return kStsActions; }

ApiResult RunQuery(Protocol protocol, const Form::Fields& fields, const Caller& caller,
                   const ApiServices& services) {
  QueryResult result = Run(protocol, fields, caller, services);
  if (auto* error = std::get_if<ApiError>(&result)) return std::move(*error);
  ApiReply reply{200, std::nullopt, std::get<std::string>(std::move(result))};
  if (Form(&fields).Text("Action") == "CreateSecurityGroup") {
    const XmlFields xml("<reply>" + reply.binary + "</reply>");
    reply.body = boost::json::object{{"GroupId", xml.First("/reply/groupId")}};
  }
  return reply;
}

HttpResponse RenderQuery(Protocol protocol, const std::string& action, const ApiReply& reply,
                         const std::string& request_id) {
  return protocol == Protocol::kEc2 ? RenderEc2Reply(action, reply.binary, request_id)
                                    : RenderQueryReply(kStsXmlns, action, reply.binary, request_id);
}

}  // namespace openefs::control
