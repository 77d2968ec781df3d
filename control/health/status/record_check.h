// Whether the records of the service around the file systems agree: tokens, indexes, addresses and
// counts with the things that they are of.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

// One line for each record that is missing, left over or wrong. Pure. `records`: all of a moment,
// by key.
std::vector<std::string> FindDisagreements(const std::map<std::string, std::string>& records);

struct RecordCheck {
  size_t records = 0;
  std::vector<std::string> problems;
};
// Reads them all, and again if some seem to disagree: API servers may have changed them meanwhile.
// Statuses are those of the record store. Blocks.
absl::StatusOr<RecordCheck> CheckRecords(metadata::RecordStore& store);

}  // namespace openefs::control
