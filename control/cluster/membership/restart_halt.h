// An upgrade that fails on one host must not go on to the next one: what the host says there, for
// the others to hear before they restart anything. Blocking calls; errors are those of the record
// store.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

// `role` of `host` did not come back.
absl::Status HaltRestarts(metadata::RecordStore& records, const std::string& host,
                          const std::string& role);

// All roles of `host` serve again. What another host has said stays.
absl::Status ResumeRestarts(metadata::RecordStore& records, const std::string& host);

// What another host than `host` has said, for people; empty: nothing.
absl::StatusOr<std::string> FindHaltedRestart(metadata::RecordStore& records,
                                              const std::string& host);

}  // namespace openefs::control
