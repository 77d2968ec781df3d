// Numbers and ids in the sentences of cluster status.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "common/byte_size.h"

namespace openefs::control {

std::string Counted(uint64_t count, const std::string& noun);                  // "3 nodes"
std::string Numbered(const std::string& noun, const std::set<uint32_t>& ids);  // "nodes 3, 5"
using openefs::ByteSizeText;
std::string TimeLeftText(uint64_t seconds);  // 0: not known

// A host's name comes from its configuration, and operators paste the command into a shell.
std::string AsShellWord(const std::string& word);
// " --account 123456789012", or nothing for the usual account.
std::string AccountOptionOf(const std::string& account);

}  // namespace openefs::control
