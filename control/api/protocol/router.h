// Finds the action of a request by its method and path.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control/core/resources/action.h"

namespace openefs::control {

// Constant once it is made; any thread.
class Router {
 public:
  // Copies the actions.
  explicit Router(const std::vector<ApiAction>& actions);

  struct Match {
    const ApiAction* action = nullptr;
    std::map<std::string, std::string> parameters;  // decoded
  };
  // `path` as it came. Where it fits several templates, the one with fewer parameters is meant:
  // ".../file-systems/replication-configurations" before ".../file-systems/{FileSystemId}".
  std::optional<Match> Find(const std::string& method, std::string_view path) const;

 private:
  struct Route {
    ApiAction action;
    std::vector<std::string> segments;  // a parameter has its braces
  };
  std::vector<Route> routes_;  // those with fewer parameters first
};

}  // namespace openefs::control
