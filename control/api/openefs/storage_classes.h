// What a file system or a tree holds in each storage class.
#pragma once

#include <boost/json/array.hpp>
#include "proto/meter.pb.h"

namespace openefs::control::api {

// Name, Bytes, Objects and OverheadBytes of each class. Standard counts every object, because it
// holds the metadata of all.
boost::json::array DescribeStorageClasses(const pb::UsageRecord& usage);

}  // namespace openefs::control::api
