#include "cli/output/notice.h"

#include <cstdio>

#include "absl/strings/str_cat.h"
#include "cli/output/minutes.h"
#include "common/text.h"

namespace openefs::cli {

void PrintNotice(const std::string& text) {
  std::fflush(stdout);  // keeps the order where both streams go to one pipe
  std::fprintf(stderr, "%s\n", EscapeUnprintable(text).c_str());
}

std::string UtcMinuteText(absl::Time time) {
  return absl::FormatTime("%F %H:%M UTC", time, absl::UTCTimeZone());
}

void PrintDeletionNotice(const std::string& subject, absl::Time start, int64_t minutes) {
  PrintNotice(absl::StrCat(subject, " will be deleted in ", SpellMinutes(minutes), ", at ",
                           UtcMinuteText(start + absl::Minutes(minutes)), "."));
}

}  // namespace openefs::cli
