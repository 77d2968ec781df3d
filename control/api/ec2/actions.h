// The actions of EC2, one in each file of this folder.
#pragma once

#include "control/api/protocol/query_call.h"

namespace openefs::control::ec2 {

QueryResult AuthorizeSecurityGroupEgress(const QueryCall& call);
QueryResult AuthorizeSecurityGroupIngress(const QueryCall& call);
QueryResult CreateSecurityGroup(const QueryCall& call);
QueryResult CreateTags(const QueryCall& call);
QueryResult DeleteSecurityGroup(const QueryCall& call);
QueryResult DeleteTags(const QueryCall& call);
QueryResult DescribeAvailabilityZones(const QueryCall& call);
QueryResult DescribeNetworkInterfaces(const QueryCall& call);
QueryResult DescribeSecurityGroupRules(const QueryCall& call);
QueryResult DescribeSecurityGroups(const QueryCall& call);
QueryResult DescribeSubnets(const QueryCall& call);
QueryResult DescribeVpcAttribute(const QueryCall& call);
QueryResult DescribeVpcs(const QueryCall& call);
QueryResult ModifySecurityGroupRules(const QueryCall& call);
QueryResult RevokeSecurityGroupEgress(const QueryCall& call);
QueryResult RevokeSecurityGroupIngress(const QueryCall& call);
QueryResult UpdateSecurityGroupRuleDescriptionsEgress(const QueryCall& call);
QueryResult UpdateSecurityGroupRuleDescriptionsIngress(const QueryCall& call);

}  // namespace openefs::control::ec2
