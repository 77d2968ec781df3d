#include "control/api/backup/point_reading.h"

#include <atomic>
#include <memory>
#include <thread>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/api/backup/errors.h"
#include "control/api/backup/resources.h"
#include "control/backup/engine/point_rows.h"
#include "control/backup/engine/stores.h"
#include "control/backup/service/recovery_points.h"
#include "control/web/http/uri.h"

namespace openefs::control::backup {
namespace {

// A store that hangs must not take all of the API server's 16 workers.
constexpr int kMaxConcurrentPointReads = 4;
constexpr int64_t kPointReadTimeoutMs = 15'000;

absl::StatusOr<ApiReply> OpenAndRead(const Call& call, const pb::RecoveryPoint& point,
                                     const std::string& path, PointReader read) {
  OPENEFS_RETURN_IF_ERROR(CheckBackupVault(call.records, call.caller.account, point.vault()));
  const auto signal = std::make_shared<StopSignal>();
  const std::jthread watchdog([signal] {
    if (signal->Sleep(kPointReadTimeoutMs)) signal->Stop();
  });
  const absl::Cleanup end_watchdog = [&signal] { signal->Stop(); };
  OPENEFS_ASSIGN_OR_RETURN(
      const Repository repository,
      OpenBackupStore(call.services.records, point.store(), call.services.root_key, signal));
  OPENEFS_ASSIGN_OR_RETURN(const auto manifest,
                           repository.ReadManifest({point.source().id(), point.id()}));
  OPENEFS_RETURN_IF_ERROR(CheckRowFormat(manifest));
  PointFiles files(repository, manifest);
  return read(files, path);
}

ApiError StoreUnavailable(std::string message) {
  return {503, "ServiceUnavailableException", std::move(message), {}};
}

ApiError PointReadError(const absl::Status& status) {
  const std::string message = ToValidUtf8(std::string(status.message()));
  if (absl::IsCancelled(status))
    return StoreUnavailable("The backup store did not answer in time.");
  if (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status))
    return StoreUnavailable(message);
  if (absl::IsNotFound(status)) return {400, "ResourceNotFoundException", message, {}};
  return absl::IsInvalidArgument(status) ? InvalidParameter(message) : InvalidRequest(message);
}

}  // namespace

ApiResult ReadInPoint(const Call& call, PointReader read) {
  const auto point = FindPoint(call);
  if (!point) return NotFound("Recovery point", call.input.Text("RecoveryPointArn"));
  const auto path = PercentDecode(call.input.Text("EncodedPath"));
  if (!path) return InvalidParameter("EncodedPath must be percent-encoded.");
  static std::atomic<int> running = 0;
  const absl::Cleanup leave = [] { --running; };
  if (++running > kMaxConcurrentPointReads)
    return StoreUnavailable("Too many backups are being browsed. Try again.");
  absl::StatusOr<ApiReply> reply = OpenAndRead(call, *point, *path, read);
  if (!reply.ok()) return PointReadError(reply.status());
  return *std::move(reply);
}

}  // namespace openefs::control::backup
