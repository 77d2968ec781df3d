// Unwraps an absl::StatusOr, or returns its error:
//
//   OPENEFS_ASSIGN_OR_RETURN(const std::string bytes, store.Get(name));
//
// It expands to several statements, so the body of an `if` or a loop needs braces.
#pragma once

#include <utility>

#define OPENEFS_ASSIGN_OR_RETURN(target, ...) \
  OPENEFS_ASSIGN_OR_RETURN_VIA(OPENEFS_JOIN(status_or_, __COUNTER__), target, __VA_ARGS__)

#define OPENEFS_ASSIGN_OR_RETURN_VIA(result, target, ...) \
  auto result = (__VA_ARGS__);                            \
  if (!result.ok()) return std::move(result).status();    \
  target = *std::move(result)

#define OPENEFS_JOIN(a, b) OPENEFS_JOIN_EXPANDED(a, b)
#define OPENEFS_JOIN_EXPANDED(a, b) a##b
