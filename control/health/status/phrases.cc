#include "control/health/status/phrases.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "proto/efs_keys.h"

namespace openefs::control {

std::string Counted(uint64_t count, const std::string& noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

std::string Numbered(const std::string& noun, const std::set<uint32_t>& ids) {
  return absl::StrCat(noun, ids.size() == 1 ? " " : "s ", absl::StrJoin(ids, ", "));
}

std::string TimeLeftText(uint64_t seconds) {
  if (seconds == 0) return "time left not known yet";
  if (seconds < 120) return absl::StrCat("about ", seconds, " s left");
  if (seconds < 7'200) return absl::StrCat("about ", seconds / 60, " min left");
  return absl::StrCat("about ", seconds / 3'600, " h left");
}

std::string AsShellWord(const std::string& word) {
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_' || c == ':' || c == '/';
  };
  if (std::ranges::all_of(word, is_plain)) return word;
  return absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
}

std::string AccountOptionOf(const std::string& account) {
  return account == efs_keys::kUsualAccount ? "" : " --account " + account;
}

}  // namespace openefs::control
