#include "cli/fs/copy_progress.h"

#include <chrono>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "cli/input/efs_command.h"
#include "cli/output/notice.h"
#include "common/clock.h"

namespace openefs::cli {
namespace {

constexpr auto kCopyPoll = std::chrono::milliseconds(200);
constexpr int64_t kCopyProgressMs = 3'000;
constexpr int64_t kCopySilenceMs = 60'000;

}  // namespace

std::string CopyText(const boost::json::value& copy) {
  const std::string snapshot = TextOf(copy, "SnapshotId");
  const std::string status = absl::AsciiStrToLower(TextOf(copy, "Status"));
  const std::string message = TextOf(copy, "StatusMessage");
  std::string text = absl::StrCat("from ", snapshot, snapshot.empty() ? "" : " of ",
                                  TextOf(copy, "SourceFileSystemId"), ", ", status);
  if (status == "running" || status == "paused")
    absl::StrAppend(&text, " at ", TextOf(copy, "PercentDone"), "%");
  return message.empty() ? text : absl::StrCat(text, ": ", message);
}

absl::StatusOr<boost::json::object> AwaitCopy(EfsCalls& calls, const std::string& id) {
  int64_t heard_ms = SystemClock::Get()->MonotonicMs();
  int64_t shown_ms = heard_ms;
  while (true) {
    std::this_thread::sleep_for(kCopyPoll);
    auto found = calls.List("DescribeFileSystems", "FileSystems", {{"FileSystemId", id}});
    const int64_t now_ms = SystemClock::Get()->MonotonicMs();
    if (!found.ok()) {
      if (absl::IsNotFound(calls.ReadFileSystem(id).status()))
        return absl::AbortedError(id + " was deleted before the copy was complete");
      if (now_ms > heard_ms + kCopySilenceMs) return found.status();
      continue;
    }
    heard_ms = now_ms;
    boost::json::object& file_system = found->at(0).as_object();
    const boost::json::value& copy = file_system.at("Copy");
    const std::string message = TextOf(copy, "StatusMessage");
    if (copy.at("Status") == "FAILED") {
      return absl::AbortedError(
          absl::StrCat(message, " (remove what is left with `openefs fs delete ", id, "`)"));
    }
    if (copy.at("Status") == "COMPLETED") {
      if (!message.empty()) PrintNotice(message);
      return std::move(file_system);
    }
    if (now_ms < shown_ms + kCopyProgressMs) continue;
    shown_ms = now_ms;
    PrintNotice(absl::StrCat("Copying to ", id, " ", CopyText(copy)));
  }
}

}  // namespace openefs::cli
