#include "cli/output/report.h"

#include <algorithm>
#include <cstdio>
#include <string>

#include "common/text.h"

namespace openefs::cli {

int ReportError(const absl::Status& status) {
  std::string line(status.message());
  std::replace(line.begin(), line.end(), '\n', ' ');
  std::fprintf(stderr, "openefs: %s\n", EscapeUnprintable(line).c_str());
  return 1;
}

}  // namespace openefs::cli
