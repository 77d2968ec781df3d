#include "control/web/http/text.h"

#include <algorithm>

#include "common/text.h"

namespace openefs::control {

bool IsUtf8(const std::string& text) { return IsValidUtf8(text); }

bool HasControlCharacters(const std::string& text) {
  return std::any_of(text.begin(), text.end(),
                     [](char c) { return (c >= 0 && c < ' ') || c == '\x7f'; });
}

}  // namespace openefs::control
