// A default quota is a rule in a file system's record. The quotas that it gives are ordinary ones
// whose source names the rule. The source has no file system id, so it also holds in a copy.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "common/quota_amount.h"
#include "metadata/client/shards/quota_admin.h"
#include "proto/efs.pb.h"

namespace openefs::control {

// Together they fit in the room that a file system's record and a sync's offer have to spare.
inline constexpr int kMaxDefaultQuotas = 8;
inline constexpr size_t kMaxDefaultQuotaPathBytes = 255;

// Rules leave room for exceptions, tags and the file system's own quota.
inline constexpr uint32_t kMaxQuotasOfRules = kMaxQuotas - 100;

// Begins the source of every quota that a rule has given.
inline constexpr char kDefaultQuotaKind[] = "each-in:";

using DefaultQuotaRule = pb::DefaultQuotas::Rule;

// "users//a/" becomes "/users/a".
std::string NormalDirectoryPath(const std::string& path);

// For rules that come from another cluster.
bool AreValidDefaultQuotas(const pb::DefaultQuotas& defaults);

std::string SourceOfRule(const DefaultQuotaRule& rule);
pb::QuotaAmount LimitOfRule(const DefaultQuotaRule& rule);

// The rule that has given the quota. Null: none has, or it was deleted.
const DefaultQuotaRule* RuleOfQuota(const pb::EfsFileSystem& file_system,
                                    const pb::QuotaRecord& quota);

// The rule that would give this directory its quota if it had no other. Blocks.
absl::StatusOr<std::optional<DefaultQuotaRule>> FindRuleForDirectory(
    metadata::MetadataClient& client, const pb::EfsFileSystem& file_system,
    const metadata::QuotaSummary& quota);

}  // namespace openefs::control
