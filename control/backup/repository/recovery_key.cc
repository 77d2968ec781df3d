#include "control/backup/repository/recovery_key.h"

#include <fcntl.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/crypto/root_key.h"
#include "common/hex.h"
#include "common/random.h"
#include "common/text_file.h"
#include "control/web/object_store/descriptor.h"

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
  return SealingKey(HexToBytes(digits));
}

absl::StatusOr<SealingKey> ReadOrCreateRecoveryKey(const std::string& path) {
  const absl::Status created = CreateRecoveryKey(path);
  if (!created.ok() && !absl::IsAlreadyExists(created)) return created;
  for (const std::string& each : {path, path.substr(0, path.rfind('/') + 1) + "."}) {
    const FileDescriptor file(::open(each.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    // Pipes and read-only media have nothing to sync.
    if (!file.valid() || (::fsync(file.get()) != 0 && errno != EINVAL && errno != EROFS))
      return SystemCallError(each);
  }
  return ReadRecoveryKey(path);
}

}  // namespace openefs::control
