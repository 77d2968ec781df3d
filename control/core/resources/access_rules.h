// Reads whom a file system admits, and passes that on to its copies. Front-ends enforce it
// (server/exports/inherited_rights.h), so a copy has no resources that EFS's clients do not expect.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/core/records/draft.h"
#include "proto/efs.pb.h"

namespace openefs::control {

// Half of a record. Larger rules are cut down, which only ever closes.
inline constexpr size_t kMaxAccessRulesBytes = size_t{32} << 10;

// Includes what the file system has itself inherited. Blocks.
absl::StatusOr<pb::AccessRules> ReadAccessRules(metadata::RecordStore& records,
                                                const pb::EfsFileSystem& file_system);

// Whether front-ends serve it without a mount target, and so without security groups.
bool IsServedAtHostAddresses(Draft& draft, const pb::EfsFileSystem& file_system);

// Rules with its policies alone, own and inherited.
pb::AccessRules PolicyRulesOf(const pb::EfsFileSystem& file_system, const std::string& region);

// With the client networks in the place of "all addresses", where that stands for them.
pb::AccessRules WithClientNetworks(pb::AccessRules rules, const std::vector<std::string>& networks);

// Admits what both admit.
pb::AccessRules IntersectAccessRules(pb::AccessRules a, pb::AccessRules b,
                                     const std::vector<std::string>& client_networks);

void CopyAdmittedClients(const pb::AccessRules& from, pb::AccessRules& to);

// The caller stores `copy`. Its `.snapshot` is turned off when the source's is, but never on.
void InheritAccessRules(Draft& draft, const std::string& source, pb::AccessRules rules,
                        pb::EfsFileSystem& copy);

// For a user who puts or deletes the policy of what may be a copy.
void OverrideInheritedPolicies(pb::EfsFileSystem& file_system);

}  // namespace openefs::control
