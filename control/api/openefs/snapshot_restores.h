// What the actions on restores in place answer.
#pragma once

#include <boost/json/object.hpp>

#include "proto/restore.pb.h"

namespace openefs::control::api {

boost::json::object SnapshotRestoreDescription(const pb::SnapshotRestore& restore);

}  // namespace openefs::control::api
