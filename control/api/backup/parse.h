// From the structures of a validated request to records.
#pragma once

#include <optional>

#include "control/api/backup/resources.h"

namespace openefs::control::backup {

// The members of a selection's Conditions.
struct ConditionOperator {
  const char* name;
  bool like;
  bool negated;
};
inline constexpr ConditionOperator kConditionOperators[] = {{"StringEquals", false, false},
                                                            {"StringNotEquals", false, true},
                                                            {"StringLike", true, false},
                                                            {"StringNotLike", true, true}};

std::optional<ApiError> ReadLifecycle(const efs::Input& input, pb::BackupLifecycle& lifecycle);

// Of a rule or of StartBackupJob, which differ in the name of the completion window.
std::optional<ApiError> ReadOptions(const Call& call, const efs::Input& input,
                                    const char* completion_window, pb::BackupOptions& options);

// Replaces the name and rules, as a new version.
std::optional<ApiError> ReadPlan(const Call& call, pb::BackupPlan& plan);

pb::BackupSelection ReadSelection(const efs::Input& input);

}  // namespace openefs::control::backup
