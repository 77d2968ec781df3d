#include "metadata/mirror/mirror_copy.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <system_error>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "metadata/mirror/parity.h"
#include "replication/log/log_archive.h"
#include "replication/node/snapshot/snapshot_files.h"

namespace openefs::metadata {
namespace {

constexpr char kCopyPrefix[] = "copy-";
constexpr char kCompleteMark[] = "COMPLETE";

std::string CompleteMarkOf(const std::string& copy) {
  return absl::StrCat(copy, "/", kCompleteMark);
}

std::map<uint64_t, std::string> CopiesByNumber(const std::string& mirror) {
  std::map<uint64_t, std::string> copies;
  std::error_code error;
  for (std::filesystem::directory_iterator each(mirror, error); !error && each != end(each);
       each.increment(error)) {
    const std::string name = each->path().filename();
    absl::string_view digits = name;
    uint64_t number = 0;
    if (absl::ConsumePrefix(&digits, kCopyPrefix) && absl::SimpleAtoi(digits, &number))
      copies[number] = each->path();
  }
  return copies;
}

std::string ParityDirectoryOf(const std::string& copy) { return copy + "/parity"; }

// `name` is relative to the copy.
std::string ParityOf(const std::string& copy, const std::string& name) {
  return absl::StrCat(ParityDirectoryOf(copy), "/", absl::StrReplaceAll(name, {{"/", "+"}}));
}

absl::Status ProtectFile(const std::string& copy, const std::string& name) {
  if (!FileExists(ParityDirectoryOf(copy)))
    OPENEFS_RETURN_IF_ERROR(CreateDirectoryDurably(ParityDirectoryOf(copy)));
  OPENEFS_RETURN_IF_ERROR(WriteParity(absl::StrCat(copy, "/", name), ParityOf(copy, name)));
  return SyncDirectory(ParityDirectoryOf(copy));
}

void NoteMended(const std::string& path, const absl::StatusOr<int>& mended) {
  if (mended.value_or(0) > 0) Log(LogLevel::kWarning, "metadata.mirror_mended", {{"path", path}});
}

void MendFile(const std::string& copy, const std::string& name) {
  const std::string path = absl::StrCat(copy, "/", name);
  NoteMended(path, MendFromParity(path, ParityOf(copy, name)));
}

void MendSmallFilesOfCopy(const std::string& copy) {
  MendFile(copy, kCompleteMark);
  for (const char* name : kIdentityFiles) MendFile(copy, name);
}

// Relative to the copy.
absl::StatusOr<std::vector<std::string>> FilesOfStore(const std::string& copy, GroupId group) {
  std::vector<std::string> names;
  std::error_code error;
  std::filesystem::recursive_directory_iterator files(GroupDirectory(copy, group), error);
  for (; !error && files != end(files); files.increment(error)) {
    if (std::error_code unknown; !files->is_directory(unknown))
      names.push_back(files->path().lexically_relative(copy));
  }
  if (error) return absl::InternalError(absl::StrCat("cannot list ", copy, ": ", error.message()));
  return names;
}

}  // namespace

bool Reaches(const LogPositions& ends, const LogPositions& wanted) {
  return std::ranges::all_of(wanted, [&ends](const auto& each) {
    return each.second <= (ends.contains(each.first) ? ends.at(each.first) : 0);
  });
}

absl::StatusOr<LogPositions> StoresOfCopy(const std::string& copy) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(CompleteMarkOf(copy)));
  std::istringstream lines(text);
  LogPositions stores;
  GroupId group = 0;
  for (uint64_t index = 0; lines >> group >> index;) stores[group] = index;
  if (lines.eof() && stores.contains(kSystemGroup)) return stores;
  return absl::DataLossError(CompleteMarkOf(copy) + " is damaged");
}

bool IsCompleteCopy(const std::string& copy) { return FileExists(CompleteMarkOf(copy)); }

int64_t ProtectedSinceMs(const std::string& copy) {
  struct stat parity {};
  return ::stat(ParityOf(copy, kCompleteMark).c_str(), &parity) == 0 ? parity.st_mtime * 1'000 : 0;
}

uint64_t IndexOfNewestCopy(const std::string& mirror_directory) {
  uint64_t index = 0;
  for (const auto& [number, copy] : CopiesByNumber(mirror_directory))
    index = std::max(index, StoresOfCopy(copy).value_or(LogPositions())[kSystemGroup]);
  return index;
}

// COMPLETE has no checksum, so it only saves reading the store.
bool HasStoreBeyond(const std::string& copy, GroupId group, uint64_t index,
                    const NodeKeyPtr& node_key) {
  return StoresOfCopy(copy).value_or(LogPositions())[group] > index &&
         VerifyGroupStore(GroupDirectory(copy, group), node_key).value_or(0) > index;
}

int64_t LastWriteMs(const std::string& copy) {
  int64_t seconds = 0;
  std::error_code error;
  std::filesystem::recursive_directory_iterator files(copy, error);
  for (; !error && files != end(files); files.increment(error)) {
    struct stat file {};
    const bool is_written =
        files->path().extension() == ".log" || files->path() == CompleteMarkOf(copy);
    if (is_written && ::stat(files->path().c_str(), &file) == 0)
      seconds = std::max<int64_t>(seconds, file.st_mtime);
  }
  return seconds * 1'000;
}

// Either file STORE will do, since one may be damaged.
absl::StatusOr<std::string> FindMirrorCopy(const NodeFiles& node) {
  const auto copies = CopiesByNumber(node.mirror_directory);
  for (auto copy = copies.rbegin(); copy != copies.rend(); ++copy) {
    const std::string& path = copy->second;
    if (!IsCompleteCopy(path)) continue;
    MendSmallFilesOfCopy(path);
    if (CheckIdentityFile(node, path, "STORE").ok() ||
        CheckIdentityFile(node, path, "log/STORE").ok())
      return path;
  }
  return absl::NotFoundError("this node has no mirror");
}

absl::StatusOr<std::string> BeginMirrorCopy(const NodeFiles& node) {
  const auto copies = CopiesByNumber(node.mirror_directory);
  std::string copy = absl::StrCat(node.mirror_directory, "/", kCopyPrefix,
                                  copies.empty() ? 1 : copies.rbegin()->first + 1);
  OPENEFS_RETURN_IF_ERROR(CreateDirectoryDurably(copy));
  OPENEFS_RETURN_IF_ERROR(CreateDirectoryDurably(LogDirectoryIn(copy)));
  for (const char* name : kIdentityFiles)
    OPENEFS_RETURN_IF_ERROR(RenewFileOfCopy(node, copy, name));
  OPENEFS_RETURN_IF_ERROR(CheckIdentityFiles(node, copy));
  return copy;
}

// The parity goes first, since it would bring the old version back.
absl::Status RenewFileOfCopy(const NodeFiles& node, const std::string& copy,
                             const std::string& name) {
  const absl::StatusOr<std::string> own = ReadIdentityFile(node.directory, name);
  if (absl::IsNotFound(own.status()) || (own.ok() && own == ReadIdentityFile(copy, name)))
    return absl::OkStatus();
  if (FileExists(ParityOf(copy, name))) {
    OPENEFS_RETURN_IF_ERROR(PosixFileSystem()->Remove(ParityOf(copy, name)));
    OPENEFS_RETURN_IF_ERROR(SyncDirectory(ParityDirectoryOf(copy)));
  }
  OPENEFS_RETURN_IF_ERROR(CopyIdentityFile(node.directory, copy, name));
  return ProtectFile(copy, name);
}

absl::Status ProtectStoreOfCopy(const std::string& copy, GroupId group,
                                const std::function<bool()>& stops) {
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<std::string> names, FilesOfStore(copy, group));
  for (const std::string& name : names) {
    if (stops()) return absl::CancelledError("stopping");
    OPENEFS_RETURN_IF_ERROR(ProtectFile(copy, name));
  }
  return absl::OkStatus();
}

absl::Status CompleteMirrorCopy(const std::string& copy, const LogPositions& stores) {
  std::string text;
  for (const auto& [group, store] : stores) absl::StrAppend(&text, group, " ", store, "\n");
  OPENEFS_RETURN_IF_ERROR(WriteFileDurably(CompleteMarkOf(copy), text));
  return ProtectFile(copy, kCompleteMark);
}

// The mark goes first, so that an interruption leaves no copy that seems complete.
absl::Status RemoveMirrorCopy(const std::string& copy) {
  OPENEFS_RETURN_IF_ERROR(PosixFileSystem()->Remove(CompleteMarkOf(copy)));
  OPENEFS_RETURN_IF_ERROR(SyncDirectory(copy));
  return replication::RemoveTree(copy);
}

absl::Status RemoveMirrorCopies(const NodeFiles& node, const std::string& kept,
                                bool keeps_complete) {
  for (const auto& [number, copy] : CopiesByNumber(node.mirror_directory)) {
    if (copy == kept || (keeps_complete && IsCompleteCopy(copy))) continue;
    OPENEFS_RETURN_IF_ERROR(RemoveMirrorCopy(copy));
  }
  return absl::OkStatus();
}

absl::Status MendCopy(const std::string& copy, const std::function<bool()>& stops) {
  MendSmallFilesOfCopy(copy);
  NoteMended(LogDirectoryIn(copy), replication::MendArchive(LogDirectoryIn(copy)));
  for (const auto& [group, index] : StoresOfCopy(copy).value_or(LogPositions())) {
    for (const std::string& name : FilesOfStore(copy, group).value_or(std::vector<std::string>())) {
      if (stops && stops()) return absl::CancelledError("stopping");
      MendFile(copy, name);
    }
  }
  return absl::OkStatus();
}

absl::Status CheckIdentityFiles(const NodeFiles& node, const std::string& copy) {
  for (const char* name : kIdentityFiles)
    OPENEFS_RETURN_IF_ERROR(CheckIdentityFile(node, copy, name));
  return absl::OkStatus();
}

absl::Status VerifyMirrorStores(const std::string& copy, const NodeKeyPtr& node_key) {
  OPENEFS_ASSIGN_OR_RETURN(const LogPositions stores, StoresOfCopy(copy));
  for (const auto& [group, store] : stores) {
    const std::string path = GroupDirectory(copy, group);
    OPENEFS_ASSIGN_OR_RETURN(const uint64_t index, VerifyGroupStore(path, node_key));
    if (index != store)
      return absl::DataLossError(absl::StrCat(path, " ends at entry ", index, " of ", store));
  }
  return absl::OkStatus();
}

uint64_t BytesBelow(const std::string& directory) {
  uint64_t bytes = 0;
  std::error_code error;
  std::filesystem::recursive_directory_iterator files(directory, error);
  for (; !error && files != end(files); files.increment(error)) {
    std::error_code gone;
    if (const uint64_t size = files->file_size(gone); !gone) bytes += size;
  }
  return bytes;
}

}  // namespace openefs::metadata
