#include "cli/output/download_notice.h"

#include "absl/strings/str_cat.h"
#include "cli/output/notice.h"
#include "common/byte_size.h"
#include "control/core/records/meters.h"
#include "control/core/records/system_client.h"

namespace openefs::cli {

// Where a lookup fails, the command's own calls report why.
bool NoteDownload(EfsCalls& calls, const std::string& file_system_id, const std::string& what) {
  const auto state = control::GetClusterState(calls.metadata());
  if (!state.ok() || !state->map().has_bucket()) return false;
  const auto file_system = calls.ReadFileSystem(file_system_id);
  if (!file_system.ok()) return false;
  const auto meters = control::ReadMeters(calls.metadata(), {file_system->fs_id()});
  std::string amount = "all its cold data";
  if (!meters.empty()) {
    const pb::UsageRecord& usage = meters.begin()->second.usage();
    const auto bytes = static_cast<uint64_t>(usage.ia_bytes() + usage.archive_bytes());
    if (bytes == 0) return false;
    amount = "up to " + ByteSizeText(bytes);
  }
  PrintNotice(absl::StrCat(what, " downloads ", amount, " from the bucket."));
  return true;
}

void NoteBackupDownload(EfsCalls& calls, const std::string& file_system_id, bool full) {
  // Fails for a file system that has no recovery point.
  if (full || !calls.Call("DescribeProtectedResource", {{"ResourceArn", file_system_id}}).ok())
    NoteDownload(calls, file_system_id, "A full backup");
}

}  // namespace openefs::cli
