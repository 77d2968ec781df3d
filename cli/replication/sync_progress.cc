#include "cli/replication/sync_progress.h"

#include <chrono>
#include <cstdio>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/fs/meter_text.h"
#include "cli/input/efs_command.h"
#include "common/text.h"
#include "control/health/status/phrases.h"

namespace openefs::cli {
namespace {

uint64_t SyncNumberOf(const boost::json::value& item, const char* member) {
  return item.as_object().contains(member) ? item.at(member).to_number<uint64_t>() : 0;
}

absl::Status ReportPartialSync(const boost::json::value& partial) {
  for (const boost::json::value& path : partial.at("LostFiles").as_array())
    std::fprintf(stderr, "unreadable: %s\n", EscapeUnprintable(path.as_string().c_str()).c_str());
  return absl::DataLossError(
      absl::StrCat("the sync is partial: the source cannot read ",
                   control::Counted(SyncNumberOf(partial, "LostFileCount"), "file"),
                   "; everything else was replicated (docs/operators/failover.md)"));
}

}  // namespace

std::string SyncProgressText(const boost::json::value& destination) {
  if (std::string error = TextOf(destination, "StatusMessage"); !error.empty()) return error;
  const boost::json::value& sync = destination.at("Sync");
  std::string text = absl::StrCat(sync.at("Incremental").as_bool() ? "incremental" : "full",
                                  " sync: ", BytesOf(sync, "Bytes"));
  if (!sync.at("Running").as_bool()) {
    return SyncNumberOf(destination, "LastReplicatedMs") == 0 ? "starting" : "last " + text;
  }
  if (SyncNumberOf(sync, "EstimatedBytes") > 0)
    absl::StrAppend(&text, " of about ", BytesOf(sync, "EstimatedBytes"));
  return absl::StrCat(text, ", ", control::TimeLeftText(SyncNumberOf(sync, "SecondsLeft")));
}

absl::StatusOr<boost::json::object> AwaitSync(EfsCalls& calls, const std::string& file_system,
                                              uint64_t time_ms) {
  std::string shown;
  while (true) {
    const auto found =
        calls.Call("DescribeReplicationConfigurations", {{"FileSystemId", file_system}});
    if (!found.ok()) return found.status();
    const boost::json::value& replication = found->at("Replications").at(0);
    const boost::json::value& destination = replication.at("Destinations").at(0);
    if (SyncNumberOf(destination, "LastReplicatedMs") > time_ms) return replication.as_object();
    const boost::json::value* partial = destination.as_object().if_contains("Partial");
    if (partial != nullptr && SyncNumberOf(*partial, "ReplicatedMs") > time_ms)
      return ReportPartialSync(*partial);
    const std::string text = SyncProgressText(destination);
    if (TextOf(destination, "Status") == "PAUSED") return absl::FailedPreconditionError(text);
    if (TextOf(destination, "Status") == "ERROR") return absl::UnavailableError(text);
    if (std::exchange(shown, text) != text)
      std::fprintf(stderr, "%s\n", EscapeUnprintable(text).c_str());
    std::this_thread::sleep_for(std::chrono::milliseconds(250));
  }
}

}  // namespace openefs::cli
