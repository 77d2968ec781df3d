#include "common/crypto/root_key.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/files.h"
#include "common/hex.h"
#include "common/random.h"
#include "common/text_file.h"

namespace openefs {
namespace {

constexpr size_t kDigits = 2 * SealingKey::kBytes;
constexpr size_t kMaxKeyFileBytes = 4 << 10;

absl::Status Wrong(const std::string& path, const std::string& why) {
  return absl::FailedPreconditionError(absl::StrCat("root key ", path, ": ", why));
}

// Renames a file, unless the name is taken. NFS cannot rename so, and a FAT stick has no links.
bool Name(const std::string& from, const std::string& to) {
  if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_NOREPLACE) == 0) return true;
  return errno == EINVAL && ::link(from.c_str(), to.c_str()) == 0 && ::unlink(from.c_str()) == 0;
}

}  // namespace

absl::StatusOr<RootKeyPtr> LoadRootKey(const std::string& path) {
  if (path.empty()) return nullptr;
  absl::StatusOr<SealingKey> key = ReadRootKey(path);
  if (!key.ok()) return key.status();
  return std::make_shared<const SealingKey>(*std::move(key));
}

absl::StatusOr<SealingKey> ReadRootKey(const std::string& path) {
  struct stat info;
  if (::stat(path.c_str(), &info) != 0) {
    return Wrong(
        path,
        absl::StrCat(std::strerror(errno),
                     "; copy it from another host of the cluster, or restore it from a backup"));
  }
  if ((info.st_mode & S_IRWXO) != 0) return Wrong(path, "the file is world-readable; chmod 600");
  const absl::StatusOr<std::string> text = ReadSmallFile(path, kMaxKeyFileBytes);
  if (!text.ok()) return Wrong(path, std::string(text.status().message()));
  absl::StatusOr<SealingKey> key = ParseRootKey(*text);
  if (!key.ok()) return Wrong(path, std::string(key.status().message()));
  return key;
}

absl::StatusOr<SealingKey> ParseRootKey(const std::string& text) {
  const absl::StatusOr<std::string> decoded = DecodeText(text);
  if (!decoded.ok()) return decoded.status();
  std::vector<std::string> keys;
  for (const absl::string_view line : absl::StrSplit(*decoded, '\n')) {
    const std::string digits(absl::StripAsciiWhitespace(line));
    if (digits.empty() || digits.front() == '#') continue;
    const bool hex = digits.find_first_not_of("0123456789abcdefABCDEF") == std::string::npos;
    if (digits.size() != kDigits || !hex) {
      return absl::InvalidArgumentError("each line must hold 64 hex digits");
    }
    keys.push_back(HexToBytes(digits));
  }
  if (keys.empty()) return absl::InvalidArgumentError("it must hold 64 hex digits");
  std::string first = std::move(keys.front());
  keys.erase(keys.begin());
  return SealingKey(std::move(first), std::move(keys));
}

absl::Status MakeRootKey(const std::string& path) {
  return WriteNewSecret(
      path, absl::BytesToHexString(SystemRandom::Get()->Bytes(SealingKey::kBytes)) + "\n");
}

// The file gets its name when it is whole, so a process that is killed leaves no empty key.
absl::Status WriteNewSecret(const std::string& path, const std::string& text) {
  std::string fresh = path + ".XXXXXX";
  if (::access(path.c_str(), F_OK) == 0) return absl::AlreadyExistsError(path + " already exists");
  const int fd = ::mkostemp(fresh.data(), O_CLOEXEC);
  if (fd < 0) return Wrong(path, std::strerror(errno));
  const bool written = ::write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
                       ::fsync(fd) == 0 && Name(fresh, path);
  const int error = errno;
  ::close(fd);
  const size_t slash = path.rfind('/');
  if (written) return SyncDirectory(slash == std::string::npos ? "." : path.substr(0, slash + 1));
  ::unlink(fresh.c_str());
  return error == EEXIST ? absl::AlreadyExistsError(path + " already exists")
                         : Wrong(path, std::strerror(error));
}

}  // namespace openefs
