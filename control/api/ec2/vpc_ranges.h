// The ranges that EC2's describe calls report. People put them into security groups to admit "my
// VPC" or "my subnet", so they are those of the clients.
#pragma once

#include <string>
#include <vector>

#include "common/ip_range.h"
#include "control/api/ec2/items.h"
#include "control/core/records/draft.h"
#include "control/core/resources/action.h"

namespace openefs::control::ec2 {

class VpcRanges {
 public:
  VpcRanges(Draft& records, const Network& network);

  // The client networks. The first is the one with the most ranges of mount targets. A family that
  // has no client network has those ranges themselves; IPv4 at least has the loopback network.
  std::vector<std::string> OfVpc(IpFamily family) const;

  // For a zone whose mount targets have `pool`: the narrowest network around it, or else one of
  // that zone's hosts, or else the VPC's first.
  std::string OfSubnet(const std::string& zone, const std::string& pool) const;

 private:
  std::vector<std::string> clients_;
  pb::HostNetworks hosts_;
  std::vector<std::string> pools_;
};

// Adds the association set of a VPC or subnet with this id. The blocks are of one family.
void AddRanges(const std::string& id, const std::vector<std::string>& blocks, Item& item);

}  // namespace openefs::control::ec2
