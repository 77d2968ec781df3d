// The presets (read-only, root squashing, no anonymous clients, TLS only) as statements of an
// ordinary file system policy. Pure.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"

namespace openefs::control {

struct ExportOptions {
  bool read_only = false;
  bool root_squash = false;
  bool no_anonymous = false;
  bool tls_only = false;
  bool has_other_statements = false;
};

// What is unset stays as it is.
struct ExportChanges {
  std::optional<bool> read_only = {};
  std::optional<bool> root_squash = {};
  std::optional<bool> no_anonymous = {};
  std::optional<bool> tls_only = {};

  bool operator==(const ExportChanges&) const = default;
};

struct Preset {
  const char* member;  // of the API
  bool ExportOptions::*in_force;
  std::optional<bool> ExportChanges::*wanted;
};
inline constexpr Preset kExportPresets[] = {
    {"ReadOnly", &ExportOptions::read_only, &ExportChanges::read_only},
    {"RootSquash", &ExportOptions::root_squash, &ExportChanges::root_squash},
    {"NoAnonymous", &ExportOptions::no_anonymous, &ExportChanges::no_anonymous},
    {"TlsOnly", &ExportOptions::tls_only, &ExportChanges::tls_only}};

// `policy` may be empty.
ExportOptions ExportOptionsOf(const std::string& policy);

// Adds or removes the statements, and keeps all others. Empty: no policy is needed.
// FAILED_PRECONDITION: `policy` cannot be read, or the result would not be valid.
absl::StatusOr<std::string> WithExportOptions(const std::string& policy,
                                              const ExportChanges& changes);

}  // namespace openefs::control
