#include "metadata/mirror/mirror_copy.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/return_if_error.h"
#include "replication/log/log_archive.h"
#include "replication/node/snapshot/snapshot_files.h"

namespace openefs::metadata {
namespace {

constexpr char kCopyPrefix[] = "copy-";

std::string CompleteMarkOf(const std::string& copy) { return copy + "/COMPLETE"; }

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

absl::Status CreateDurably(const std::filesystem::path& directory) {
  std::error_code error;
  std::filesystem::create_directory(directory, error);
  if (!error) return SyncDirectory(directory.parent_path());
  return absl::InternalError(
      absl::StrCat("cannot create ", directory.string(), ": ", error.message()));
}

absl::StatusOr<LogPositions> StoresOfCopy(const std::string& copy) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(CompleteMarkOf(copy)));
  std::istringstream lines(text);
  LogPositions stores;
  GroupId group = 0;
  for (uint64_t index = 0; lines >> group >> index;) stores[group].index = index;
  if (lines.eof() && stores.contains(kSystemGroup)) return stores;
  return absl::DataLossError(CompleteMarkOf(copy) + " is damaged");
}

}  // namespace

bool IsCompleteCopy(const std::string& copy) { return FileExists(CompleteMarkOf(copy)); }

uint64_t IndexOfNewestCopy(const std::string& mirror_directory) {
  uint64_t index = 0;
  for (const auto& [number, copy] : CopiesByNumber(mirror_directory))
    index = std::max(index, StoresOfCopy(copy).value_or(LogPositions())[kSystemGroup].index);
  return index;
}

// COMPLETE has no checksum, so it only saves reading the store.
bool HasStoreBeyond(const std::string& copy, GroupId group, uint64_t index,
                    const NodeKeyPtr& node_key) {
  return StoresOfCopy(copy).value_or(LogPositions())[group].index > index &&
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
    if (IsCompleteCopy(path) && (CheckIdentityFile(node, path, "STORE").ok() ||
                                 CheckIdentityFile(node, path, "log/STORE").ok()))
      return path;
  }
  return absl::NotFoundError("this node has no mirror");
}

absl::StatusOr<std::string> BeginMirrorCopy(const NodeFiles& node) {
  const std::string disk = std::filesystem::path(node.mirror_directory).parent_path();
  if (!FileExists(node.mirror_directory) && !FileExists(disk + "/STORE"))
    return absl::NotFoundError(disk + " is not mounted, or its data node has not started");
  OPENEFS_RETURN_IF_ERROR(CreateDurably(node.mirror_directory));
  const auto copies = CopiesByNumber(node.mirror_directory);
  std::string copy = absl::StrCat(node.mirror_directory, "/", kCopyPrefix,
                                  copies.empty() ? 1 : copies.rbegin()->first + 1);
  OPENEFS_RETURN_IF_ERROR(CreateDurably(copy));
  OPENEFS_RETURN_IF_ERROR(CreateDurably(LogDirectoryIn(copy)));
  for (const char* name : kIdentityFiles)
    OPENEFS_RETURN_IF_ERROR(CopyIdentityFile(node.directory, copy, name));
  OPENEFS_RETURN_IF_ERROR(CheckIdentityFiles(node, copy));
  return copy;
}

absl::Status CompleteMirrorCopy(const std::string& copy, const LogPositions& stores) {
  std::string text;
  for (const auto& [group, store] : stores) absl::StrAppend(&text, group, " ", store.index, "\n");
  return WriteFileDurably(CompleteMarkOf(copy), text);
}

// The mark goes first, so that an interruption leaves no copy that seems complete.
absl::Status RemoveMirrorCopies(const NodeFiles& node, const std::string& kept,
                                bool keeps_complete) {
  for (const auto& [number, copy] : CopiesByNumber(node.mirror_directory)) {
    if (copy == kept || (keeps_complete && IsCompleteCopy(copy))) continue;
    OPENEFS_RETURN_IF_ERROR(PosixFileSystem()->Remove(CompleteMarkOf(copy)));
    OPENEFS_RETURN_IF_ERROR(SyncDirectory(copy));
    OPENEFS_RETURN_IF_ERROR(replication::RemoveTree(copy));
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
    if (index != store.index)
      return absl::DataLossError(absl::StrCat(path, " ends at entry ", index, " of ", store.index));
  }
  return absl::OkStatus();
}

absl::StatusOr<LogPositions> FindEndsOfCopy(const std::string& copy, const NodeKeyPtr& node_key) {
  OPENEFS_ASSIGN_OR_RETURN(LogPositions ends, StoresOfCopy(copy));
  const auto extend = [&ends](GroupId group, const replication::raft::Entry& entry) {
    LogPosition& end = ends[group];
    if (entry.index == end.index + 1) end = {entry.index, entry.term};
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(replication::ScanLog(LogDirectoryIn(copy), node_key.get(), extend));
  return ends;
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
