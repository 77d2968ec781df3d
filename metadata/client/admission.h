// What front-ends and control nodes must agree on about whom a file system admits. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "common/ip_range.h"
#include "proto/efs.pb.h"

namespace openefs::metadata {

// Such a file system is served only at its mount targets, even if it is the cluster's oldest.
// False for the first file system, and for those that were made without the API.
bool IsCreatedByUser(const pb::EfsFileSystem& file_system);

std::string DefaultSecurityGroupId(const std::string& account);

// Rules for NFS name port 2049, so they also hold where front-ends listen at another `port`.
bool CoversNfs(const pb::EfsSecurityGroup::Rule& rule, uint16_t port);

// Whether a copy admits its source's clients at `target`. Naming security groups ends that.
// An empty `target` stands for the hosts' own addresses, or for a mount target yet to be created.
bool FollowsSource(const pb::EfsFileSystem& file_system, const pb::EfsMountTarget& target);
// Whether it does, and the source has no rule for all addresses of this family.
bool InheritsClients(const pb::EfsFileSystem& file_system, const pb::EfsMountTarget& target = {},
                     IpFamily family = IpFamily::kIpv4);

// Whether the rules admit every client of this family.
bool AdmitsAll(const pb::AccessRules& rules, IpFamily family);
void AdmitAll(IpFamily family, pb::AccessRules& rules);

// Whether its source's policies apply to a copy.
bool InheritsPolicies(const pb::EfsFileSystem& file_system);

}  // namespace openefs::metadata
