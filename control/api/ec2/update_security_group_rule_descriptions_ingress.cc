#include "control/api/ec2/actions.h"
#include "control/api/ec2/change_rules.h"

namespace openefs::control::ec2 {

QueryResult UpdateSecurityGroupRuleDescriptionsIngress(const QueryCall& call) {
  return UpdateDescriptions(call, Side::kIngress);
}

}  // namespace openefs::control::ec2
