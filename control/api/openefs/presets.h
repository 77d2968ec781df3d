// The presets of a file system's policy, as DescribeAccess and PutAccess answer with them.
#pragma once

#include <boost/json/object.hpp>

#include "proto/efs.pb.h"

namespace openefs::control::api {

boost::json::object DescribePresets(const pb::EfsFileSystem& file_system);

}  // namespace openefs::control::api
