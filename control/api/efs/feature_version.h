// Refuses what an API server or a job of an earlier release would not honour.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "control/api/efs/call.h"

namespace openefs::control::efs {

// `rules` is at least 29 (metadata/rules.h). `what` begins the message.
std::optional<ApiError> RefuseBeforeUpgrade(const Call& call, uint32_t rules,
                                            const std::string& what);

}  // namespace openefs::control::efs
