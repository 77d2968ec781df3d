// An object store in a directory, usually on a file server that all control nodes mount.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "control/web/object_store/object_store.h"

namespace openefs::control {

// Other objects are UNAVAILABLE unless one of `markers` exists. Without that check, an unmounted
// directory would pass for an empty store.
std::unique_ptr<ObjectStore> MakeDirectoryStore(std::string path, std::vector<std::string> markers);

}  // namespace openefs::control
