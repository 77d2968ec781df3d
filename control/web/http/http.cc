#include "control/web/http/http.h"

namespace openefs::control {

const std::string* HttpRequest::Header(const std::string& lower_case_name) const {
  for (const auto& [name, value] : headers) {
    if (name == lower_case_name) return &value;
  }
  return nullptr;
}

}  // namespace openefs::control
