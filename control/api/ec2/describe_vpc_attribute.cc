#include "control/api/ec2/actions.h"
#include "control/web/http/xml.h"

namespace openefs::control::ec2 {

// Terraform's data source for a VPC asks for these three. Names of the network are its operator's
// business, so none is on.
QueryResult DescribeVpcAttribute(const QueryCall& call) {
  const std::string id = call.form.Text("VpcId");
  if (id != call.services.network.vpc) {
    return ApiError{400, "InvalidVpcID.NotFound", "The vpc ID '" + id + "' does not exist", {}};
  }
  const std::string attribute = call.form.Text("Attribute");
  if (attribute != "enableDnsSupport" && attribute != "enableDnsHostnames" &&
      attribute != "enableNetworkAddressUsageMetrics") {
    return ApiError{400,
                    "InvalidParameterValue",
                    "Value (" + attribute + ") for parameter attribute is invalid",
                    {}};
  }
  return XmlText("vpcId", id) + XmlTree(attribute.c_str(), XmlText("value", "false"));
}

}  // namespace openefs::control::ec2
