#include "control/api/ec2/ipv6_range.h"

#include "absl/strings/str_replace.h"
#include "control/http/xml.h"

namespace openefs::control::ec2 {

void AddIpv6Range(const std::string& id, const std::string& cidr, Item& item) {
  // The IPv4 range of a VPC has the same id without the last digit.
  const std::string association = absl::StrReplaceAll(id, {{"-", "-cidr-assoc-"}}) + "6";
  const std::string range = XmlText("associationId", association) + XmlText("ipv6CidrBlock", cidr) +
                            XmlTree("ipv6CidrBlockState", XmlText("state", "associated"));
  item.AddXml(XmlTree("ipv6CidrBlockAssociationSet", XmlTree("item", range)))
      .AddProperty("ipv6-cidr-block-association.ipv6-cidr-block", cidr);
}

}  // namespace openefs::control::ec2
