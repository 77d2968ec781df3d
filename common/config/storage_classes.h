// The storage classes that a data node takes, as names and as the bits of DataNode.storage_classes.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace openefs {

// A name that is no class has no bit.
uint32_t StorageClassBits(const std::vector<std::string>& names);
// 0 stands for all classes.
std::vector<std::string> StorageClassNames(uint32_t bits);

}  // namespace openefs
