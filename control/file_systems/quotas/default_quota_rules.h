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

// With kMaxDefaultQuotas, this bounds the room that rules take in a file system's record.
inline constexpr size_t kMaxDefaultQuotaPathBytes = 255;

// Begins the source of every quota that a rule has given.
inline constexpr char kDefaultQuotaKind[] = "each-in:";

using DefaultQuotaRule = pb::DefaultQuotas::Rule;

// "users//a/" becomes "/users/a".
std::string NormalDirectoryPath(const std::string& path);

// For rules that come from another cluster.
bool AreValidDefaultQuotas(const pb::DefaultQuotas& defaults);

std::string SourceOfRule(const DefaultQuotaRule& rule);
pb::QuotaAmount LimitOfRule(const DefaultQuotaRule& rule);

// The rules as the shards apply them to new directories, without those whose path is missing.
// Blocks.
absl::StatusOr<pb::PutDefaultQuotas> ResolveDefaultQuotas(
    metadata::MetadataClient& client, const pb::EfsFileSystem& file_system,
    const std::shared_ptr<StopSignal>& signal = std::make_shared<StopSignal>());

// The rule that has given the quota. Null: none has, or it was deleted.
const DefaultQuotaRule* RuleOfQuota(const pb::EfsFileSystem& file_system,
                                    const pb::QuotaRecord& quota);

// The rule that would give this directory its quota if it had no other. Blocks.
absl::StatusOr<std::optional<DefaultQuotaRule>> FindRuleForDirectory(
    metadata::MetadataClient& client, const pb::EfsFileSystem& file_system,
    const metadata::QuotaSummary& quota);

}  // namespace openefs::control
