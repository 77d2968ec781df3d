#include "cli/input/zone_ranges.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/ip_range.h"
#include "common/text.h"

namespace openefs::cli {

absl::StatusOr<std::vector<SubnetConfig>> ParseZoneRanges(const std::vector<std::string>& texts) {
  std::vector<SubnetConfig> ranges;
  for (const std::string& text : texts) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(text, absl::MaxSplits('=', 1));
    if (parts.first.empty() || !IpRange::Parse(parts.second).has_value()) {
      return absl::InvalidArgumentError(absl::StrCat("subnet ", text, " is not ZONE=RANGE"));
    }
    if (!IsValidUtf8(parts.first)) {
      return absl::InvalidArgumentError(absl::StrCat("subnet ", text, " is not valid UTF-8"));
    }
    ranges.push_back({parts.first, parts.second});
  }
  return ranges;
}

}  // namespace openefs::cli
