// Actions as the steps of another action. They share its draft, so one commit stores all of them,
// and a refusal of any step changes nothing.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "control/api/efs/call.h"

namespace openefs::control::efs {

// Refuses unless policies let the caller call `action` of EFS with `members`.
std::optional<ApiError> AuthorizeStep(const Call& call, std::string_view action,
                                      boost::json::object members);

// Authorizes the step and runs it. After an error the draft must not be committed.
std::optional<ApiError> RunStep(const Call& call, std::string_view action,
                                const boost::json::object& members);

// A CreateMountTarget step for each zone of a new file system. `settings` are members of each.
std::optional<ApiError> AddMountTargets(const Call& call, const std::string& file_system,
                                        const Input& settings);

}  // namespace openefs::control::efs
