#include "replication/log/set_aside.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/log.h"
#include "replication/log/segment.h"

namespace openefs::replication {
namespace {

constexpr char kPrefix[] = "damaged-";

// Of the directories that were set aside, ascending.
absl::StatusOr<std::vector<uint64_t>> SetAsideIn(FileSystem* files, const std::string& directory) {
  const auto names = files->List(directory);
  if (!names.ok()) return names.status();
  std::vector<uint64_t> numbers;
  for (absl::string_view name : *names) {
    uint64_t number = 0;
    if (absl::ConsumePrefix(&name, kPrefix) && absl::SimpleAtoi(name, &number)) {
      numbers.push_back(number);
    }
  }
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

absl::Status RemoveDirectory(FileSystem* files, const std::string& path) {
  const auto names = files->List(path);
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    if (auto status = files->Remove(absl::StrCat(path, "/", name)); !status.ok()) return status;
  }
  return files->Remove(path);
}

}  // namespace

absl::StatusOr<std::vector<uint64_t>> SegmentsIn(FileSystem* files, const std::string& directory) {
  const auto names = files->List(directory);
  if (!names.ok()) return names.status();
  std::vector<uint64_t> numbers;
  for (const std::string& name : *names) {
    const uint64_t number = std::strtoull(name.c_str(), nullptr, 16);
    if (name == Segment::FileName(number)) numbers.push_back(number);
  }
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

absl::Status SetSegmentsAside(FileSystem* files, const std::string& directory) {
  const auto segments = SegmentsIn(files, directory);
  if (!segments.ok()) return segments.status();
  const auto before = SetAsideIn(files, directory);
  if (!before.ok()) return before.status();
  const uint64_t number = before->empty() ? 1 : before->back() + 1;
  const std::string to = absl::StrCat(directory, "/", kPrefix, number);
  if (auto made = files->List(to); !made.ok()) return made.status();
  for (const uint64_t segment : *segments) {
    const std::string name = Segment::FileName(segment);
    auto moved = files->Rename(absl::StrCat(directory, "/", name), absl::StrCat(to, "/", name));
    if (!moved.ok()) return moved;
  }
  Log(LogLevel::kWarning, "raft.log_set_aside",
      {{"directory", to}, {"segments", segments->size()}});
  if (auto status = files->SyncDirectory(to); !status.ok()) return status;
  return files->SyncDirectory(directory);
}

absl::Status PruneSetAside(FileSystem* files, const std::string& directory) {
  const auto numbers = SetAsideIn(files, directory);
  if (!numbers.ok()) return numbers.status();
  for (size_t i = 0; i + kMaxSetAside < numbers->size(); ++i) {
    const std::string path = absl::StrCat(directory, "/", kPrefix, (*numbers)[i]);
    if (auto status = RemoveDirectory(files, path); !status.ok()) return status;
  }
  return absl::OkStatus();
}

}  // namespace openefs::replication
