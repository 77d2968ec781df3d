#include "control/repository/recovery_key.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/crypto/root_key.h"
#include "common/random.h"
#include "common/text_file.h"

namespace openefs::control {

absl::Status CreateRecoveryKey(const std::string& path) {
  return WriteNewSecret(
      path,
      absl::StrCat("# Recovery key of an openefs backup store. Keep it outside the cluster.\n",
                   absl::BytesToHexString(SystemRandom::Get()->Bytes(SealingKey::kBytes)), "\n"));
}

absl::StatusOr<SealingKey> ReadRecoveryKey(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadTextFile(path);
  if (!text.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("cannot read the recovery key: ", text.status().message()));
  }
  std::string digits;
  for (const absl::string_view line : absl::StrSplit(*text, '\n')) {
    absl::StrAppend(&digits, line.substr(0, line.find('#')));
  }
  std::erase_if(digits, absl::ascii_isspace);
  if (digits.size() != 2 * SealingKey::kBytes ||
      !std::ranges::all_of(digits, absl::ascii_isxdigit)) {
    return absl::InvalidArgumentError(path + " is not a recovery key: expected 64 hex digits");
  }
  return SealingKey(absl::HexStringToBytes(digits));
}

}  // namespace openefs::control
