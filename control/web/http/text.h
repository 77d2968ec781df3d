// What texts of requests may consist of. Whatever is stored or sent back must pass IsUtf8: records
// and answers cannot hold anything else.
#pragma once

#include <string>

namespace openefs::control {

bool IsUtf8(const std::string& text);
bool HasControlCharacters(const std::string& text);

}  // namespace openefs::control
