#include "control/web/http/json_text.h"
#include <cmath>

namespace openefs::control {

std::string TextIn(const boost::json::object& object, const char* name) {
  const boost::json::value* const value = object.if_contains(name);
  return value == nullptr || !value->is_string() ? "" : std::string(value->get_string());
}

boost::json::value JsonNumber(double number) {
  constexpr double kMostExact = 0x1p53;
  if (std::floor(number) != number || std::abs(number) > kMostExact) return number;
  return static_cast<int64_t>(number);
}

}  // namespace openefs::control
