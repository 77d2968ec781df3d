// A page marker is the name of the last item that was listed. Listing on from any other text would
// silently skip items.
#pragma once

#include <string>
#include <string_view>

#include "control/core/resources/action.h"

namespace openefs::control {

// Whether `marker` is empty or an id that begins with `type`, such as "fs-". The item itself may
// have been deleted since.
inline bool IsIdMarker(std::string_view marker, std::string_view type) {
  constexpr size_t kMinDigits = 8;
  constexpr size_t kMaxDigits = 40;
  if (!marker.starts_with(type)) return marker.empty();
  marker.remove_prefix(type.size());
  return marker.size() >= kMinDigits && marker.size() <= kMaxDigits &&
         marker.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

inline ApiError InvalidMarker(const std::string& member, const char* code = "BadRequest") {
  return {400, code, member + " must be a value from an earlier response.", {}};
}

}  // namespace openefs::control
