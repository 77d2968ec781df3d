// From records to the structures of responses. Describing and listing give the same members.
#pragma once

#include <cstdint>

#include "control/api/backup/tags.h"

namespace openefs::control::backup {

inline int64_t Seconds(uint64_t unix_ms) { return static_cast<int64_t>(unix_ms / 1'000); }

boost::json::object DescribeTags(const TagMap& tags);
boost::json::object DescribeLifecycle(const pb::BackupLifecycle& lifecycle);

boost::json::object Describe(const Call& call, const pb::BackupVault& vault);
boost::json::object Describe(const Call& call, const pb::BackupPlan& plan);  // without its rules
boost::json::object Describe(const Call& call,
                             const pb::BackupSelection& selection);  // without resources
boost::json::object Describe(const Call& call, const pb::RecoveryPoint& point);
boost::json::object Describe(const Call& call, const pb::BackupJob& job);

// A protected resource, by its newest recovery point.
boost::json::object DescribeSource(const Call& call, const pb::RecoveryPoint& point);

}  // namespace openefs::control::backup
