// The settings that a copy takes from its source. Policies judge them, and then the action uses
// them.
#pragma once

#include <boost/json/object.hpp>

#include "proto/efs.pb.h"

namespace openefs::control::efs {

// Adds members of CreateFileSystem: the source's performance mode, and its encryption unless the
// request names any.
void AddMembersOfSource(const pb::EfsFileSystem& source, boost::json::object& members);

}  // namespace openefs::control::efs
