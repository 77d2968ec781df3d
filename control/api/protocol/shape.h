// What a member of a request must look like, as the models of the services say it
// (control/api/protocol/model.h reads them).
#pragma once

#include <cstdint>
#include <limits>
#include <string_view>

namespace openefs::control {

// kBytes come as base64. kTime is read as seconds since 1970. kMap: names that the client chooses.
enum class Kind {
  kText,
  kFreeText,
  kBytes,
  kChoice,
  kWhole,
  kReal,
  kTime,
  kFlag,
  kList,
  kMap,
  kStructure
};

struct Shape {
  std::string_view name;
  Kind kind;
  int64_t min = 0;  // characters of a text, bytes, value of a number, items of a list or map
  int64_t max = 0;
  // Of a text the pattern, of a choice what there is to choose from ("a|b"), of a list or map the
  // shape of its items, of a structure its members (as control/api/protocol/model.h has them).
  const char* detail = "";
  const char* words = "";  // what the pattern says
};

inline constexpr int64_t kAny = std::numeric_limits<int32_t>::max();

constexpr Shape Text(const char* name, int64_t min, int64_t max, const char* pattern = "",
                     const char* words = "") {
  return {name, Kind::kText, min, max, pattern, words};
}
constexpr Shape Bytes(const char* name, int64_t min, int64_t max) {
  return {name, Kind::kBytes, min, max};
}
constexpr Shape Choice(const char* name, const char* choices) {
  return {name, Kind::kChoice, 0, 0, choices};
}
constexpr Shape Whole(const char* name, int64_t min, int64_t max) {
  return {name, Kind::kWhole, min, max};
}
constexpr Shape Flag(const char* name) { return {name, Kind::kFlag}; }
constexpr Shape List(const char* name, const char* items, int64_t min, int64_t max) {
  return {name, Kind::kList, min, max, items};
}
constexpr Shape Map(const char* name, const char* items, int64_t min, int64_t max) {
  return {name, Kind::kMap, min, max, items};
}
constexpr Shape Structure(const char* name, const char* members) {
  return {name, Kind::kStructure, 0, 0, members};
}

}  // namespace openefs::control
