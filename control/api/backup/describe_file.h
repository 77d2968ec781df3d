// A file of a recovery point as JSON.
#pragma once

#include <boost/json/object.hpp>

#include "control/backup/engine/file_lister.h"

namespace openefs::control::backup {

// File names are bytes, so `Path` is escaped for display and `EncodedPath` is exact.
boost::json::object DescribeFile(const ListedFile& file);

}  // namespace openefs::control::backup
