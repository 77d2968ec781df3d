// Remarks for people. They go to standard error, because scripts parse standard output.
#pragma once

#include <cstdint>
#include <string>

#include "absl/time/time.h"

namespace openefs::cli {

// One line, with control characters escaped.
void PrintNotice(const std::string& text);

// "2027-01-31 12:00 UTC"
std::string UtcMinuteText(absl::Time time);

// "SUBJECT will be deleted in 6 minutes, at 2027-01-31 12:06 UTC."
void PrintDeletionNotice(const std::string& subject, absl::Time start, int64_t minutes);

}  // namespace openefs::cli
