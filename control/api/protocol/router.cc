#include "control/api/protocol/router.h"

#include <algorithm>

#include "control/web/http/uri.h"

namespace openefs::control {
namespace {

// Split first and decoded afterwards: an ARN has slashes, which come as %2F. Nothing: there is an
// empty segment or one of dots, which other software on the way may have read otherwise.
std::optional<std::vector<std::string>> Segments(std::string_view path) {
  if (!path.starts_with('/')) return std::nullopt;
  path.remove_prefix(1);
  if (path.ends_with('/')) path.remove_suffix(1);
  std::vector<std::string> segments;
  while (true) {
    const std::string_view segment = path.substr(0, path.find('/'));
    auto decoded = PercentDecode(segment);
    if (!decoded || decoded->empty() || *decoded == "." || *decoded == "..") return std::nullopt;
    segments.push_back(std::move(*decoded));
    if (segment.size() == path.size()) return segments;
    path.remove_prefix(segment.size() + 1);
  }
}

bool IsParameter(const std::string& segment) { return segment.starts_with('{'); }

}  // namespace

Router::Router(const std::vector<ApiAction>& actions) {
  for (const ApiAction& action : actions) {
    routes_.push_back({action, Segments(action.uri).value()});
  }
  const auto parameters = [](const Route& route) {
    return std::count_if(route.segments.begin(), route.segments.end(), IsParameter);
  };
  std::stable_sort(routes_.begin(), routes_.end(),
                   [&](const Route& a, const Route& b) { return parameters(a) < parameters(b); });
}

std::optional<Router::Match> Router::Find(const std::string& method, std::string_view path) const {
  const auto segments = Segments(path);
  if (!segments) return std::nullopt;
  for (const Route& route : routes_) {
    if (method != route.action.method || segments->size() != route.segments.size()) continue;
    Match match{&route.action, {}};
    bool fits = true;
    for (size_t i = 0; i < segments->size() && fits; ++i) {
      const std::string& wanted = route.segments[i];
      if (IsParameter(wanted)) {
        match.parameters[wanted.substr(1, wanted.size() - 2)] = (*segments)[i];
      } else {
        fits = wanted == (*segments)[i];
      }
    }
    if (fits) return match;
  }
  return std::nullopt;
}

}  // namespace openefs::control
