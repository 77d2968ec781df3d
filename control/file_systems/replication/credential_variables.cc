#include "control/file_systems/replication/credential_variables.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/assign_or_return.h"
#include "common/text_file.h"

namespace openefs::control {
namespace {

// Keys contain none of these characters, so quotes need not be matched.
absl::string_view FirstWordOf(absl::string_view text) {
  constexpr char kSeparators[] = " \t\r\"';";
  text.remove_prefix(std::min(text.find_first_not_of(kSeparators), text.size()));
  return text.substr(0, text.find_first_of(kSeparators));
}

std::set<std::string> AssignedValues(const std::string& text, const std::string& name) {
  std::set<std::string> values;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    line = absl::StripAsciiWhitespace(line.substr(0, line.find('#')));
    if (absl::StartsWith(line, ";")) continue;
    const std::string upper = absl::AsciiStrToUpper(line);
    for (size_t at = upper.find(name); at != std::string::npos; at = upper.find(name, at + 1)) {
      if (at > 0 && (absl::ascii_isalnum(line[at - 1]) || line[at - 1] == '_')) continue;
      absl::string_view rest = absl::StripLeadingAsciiWhitespace(line.substr(at + name.size()));
      if (absl::ConsumePrefix(&rest, "=")) values.emplace(FirstWordOf(rest));
    }
  }
  values.erase("");
  return values;
}

absl::StatusOr<std::string> OnlyValueOf(const std::string& path, const std::string& text,
                                        const std::string& name) {
  const std::set<std::string> values = AssignedValues(text, name);
  if (values.size() == 1) return *values.begin();
  return absl::InvalidArgumentError(
      values.empty()
          ? absl::StrCat(path, " does not set ", name, ", as `openefs access create` prints it")
          : absl::StrCat(path, " sets ", name, " to different values: keep only one key in it"));
}

}  // namespace

absl::StatusOr<Credentials> ReadCredentialVariables(const std::string& path) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path));
  Credentials credentials;
  OPENEFS_ASSIGN_OR_RETURN(credentials.access_key, OnlyValueOf(path, text, "AWS_ACCESS_KEY_ID"));
  OPENEFS_ASSIGN_OR_RETURN(credentials.secret, OnlyValueOf(path, text, "AWS_SECRET_ACCESS_KEY"));
  return credentials;
}

}  // namespace openefs::control
