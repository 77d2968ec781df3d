// An extension: one page of a directory in a recovery point, or of a search below it.
#include <atomic>
#include <boost/json/array.hpp>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/api/backup/actions.h"
#include "control/api/backup/describe_file.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/listing.h"
#include "control/api/backup/resources.h"
#include "control/backup/engine/point_rows.h"
#include "control/backup/engine/stores.h"
#include "control/backup/service/recovery_points.h"
#include "control/web/http/uri.h"

namespace openefs::control::backup {
namespace {

// A store that hangs must not take all of the API server's 16 workers.
constexpr int kMaxConcurrentFileListings = 4;
constexpr int64_t kFileListingTimeoutMs = 15'000;
// A page ends at the first of these limits, so a page of a search can be empty.
constexpr uint32_t kMaxFilesPerPage = 1'000;
constexpr size_t kMaxNameBytesPerPage = 256 << 10;
constexpr int64_t kFilePageMs = 2'000;

absl::StatusOr<boost::json::object> FillFilePage(const Call& call, FileLister& lister) {
  const uint32_t limit = PageOf(call, kMaxFilesPerPage).limit;
  const int64_t end_ms = call.services.clock.MonotonicMs() + kFilePageMs;
  boost::json::array files;
  size_t name_bytes = 0;
  do {
    OPENEFS_ASSIGN_OR_RETURN(const auto file, lister.Advance());
    if (!file.has_value()) continue;
    files.push_back(DescribeFile(*file));
    name_bytes +=
        file->path.size() + (file->record.ok() ? file->record->symlink_target().size() : 0);
  } while (!lister.done() && files.size() < limit && name_bytes < kMaxNameBytesPerPage &&
           call.services.clock.MonotonicMs() < end_ms);
  boost::json::object page;
  page["Files"] = std::move(files);
  if (!lister.done()) page["NextMarker"] = lister.marker();
  return page;
}

absl::StatusOr<boost::json::object> ReadFilePage(const Call& call, const pb::RecoveryPoint& point,
                                                 const std::string& path) {
  OPENEFS_RETURN_IF_ERROR(CheckBackupVault(call.records, call.caller.account, point.vault()));
  const auto signal = std::make_shared<StopSignal>();
  const std::jthread watchdog([signal] {
    if (signal->Sleep(kFileListingTimeoutMs)) signal->Stop();
  });
  const absl::Cleanup end_watchdog = [&signal] { signal->Stop(); };
  OPENEFS_ASSIGN_OR_RETURN(
      const Repository repository,
      OpenBackupStore(call.services.records, point.store(), call.services.root_key, signal));
  OPENEFS_ASSIGN_OR_RETURN(const auto manifest,
                           repository.ReadManifest({point.source().id(), point.id()}));
  OPENEFS_RETURN_IF_ERROR(CheckRowFormat(manifest));
  PointFiles files(repository, manifest);
  FileLister lister(&files, {path, call.input.Text("Pattern"), call.input.Flag("IgnoreCase")});
  OPENEFS_RETURN_IF_ERROR(lister.Start(call.input.Text("Marker")));
  return FillFilePage(call, lister);
}

ApiError StoreUnavailable(std::string message) {
  return {503, "ServiceUnavailableException", std::move(message), {}};
}

ApiError FileListingError(const absl::Status& status) {
  const std::string message = ToValidUtf8(std::string(status.message()));
  if (absl::IsCancelled(status))
    return StoreUnavailable("The backup store did not answer in time.");
  if (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status))
    return StoreUnavailable(message);
  if (absl::IsNotFound(status)) return {400, "ResourceNotFoundException", message, {}};
  return absl::IsInvalidArgument(status) ? InvalidParameter(message) : InvalidRequest(message);
}

}  // namespace

ApiResult ListRecoveryPointFiles(const Call& call) {
  const auto point = FindPoint(call);
  if (!point) return NotFound("Recovery point", call.input.Text("RecoveryPointArn"));
  const auto path = PercentDecode(call.input.Text("EncodedPath"));
  if (!path) return InvalidParameter("EncodedPath must be percent-encoded.");
  static std::atomic<int> running = 0;
  const absl::Cleanup leave = [] { --running; };
  if (++running > kMaxConcurrentFileListings)
    return StoreUnavailable("Too many backups are being browsed. Try again.");
  absl::StatusOr<boost::json::object> page = ReadFilePage(call, *point, *path);
  if (!page.ok()) return FileListingError(page.status());
  return Reply(200, *std::move(page));
}

}  // namespace openefs::control::backup
