// SHA-256, for digests and for ids that follow from a name.
#pragma once

#include <string>
#include <string_view>

namespace openefs {

// 64 hex digits.
std::string Sha256Hex(std::string_view bytes);

}  // namespace openefs
