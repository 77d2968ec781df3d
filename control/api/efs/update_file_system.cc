#include "absl/time/time.h"
#include "control/api/efs/actions.h"
#include "control/api/efs/describe.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/lifecycle.h"
#include "control/api/efs/resources.h"
#include "control/api/efs/throughput.h"
#include "control/core/records/system_client.h"
#include "control/core/resources/metadata_error.h"
#include "metadata/client/cluster_time.h"

namespace openefs::control::efs {
namespace {

// EFS lets nobody lower provisioned throughput or leave the mode for so long after a change.
constexpr int64_t kHoldMs = 24 * 60 * 60 * 1'000;

ApiError TooEarly(int64_t allowed_ms) {
  const std::string when = absl::FormatTime("%Y-%m-%d %H:%M:%S UTC",
                                            absl::FromUnixMillis(allowed_ms), absl::UTCTimeZone());
  return {429,
          "TooManyRequests",
          "Provisioned throughput was changed less than 24 hours ago. It can be decreased, or "
          "ThroughputMode changed, after " +
              when + ".",
          {}};
}

// The other modes have the amount 0, so leaving the mode is a decrease too.
std::optional<ApiError> Apply24HourRule(const Call& call, double before_mibps,
                                        pb::EfsFileSystem* file_system) {
  const double mibps = file_system->throughput().provisioned_mibps();
  if (mibps == before_mibps) return std::nullopt;
  const auto now_ms = metadata::ReadClusterTime(std::make_shared<StopSignal>(),
                                                call.services.metadata, kApiPatienceMs);
  if (!now_ms.ok()) return ErrorOf(now_ms.status());
  const int64_t allowed_ms = static_cast<int64_t>(file_system->provisioned_ms()) + kHoldMs;
  if (mibps < before_mibps && *now_ms < allowed_ms) return TooEarly(allowed_ms);
  file_system->set_provisioned_ms(static_cast<uint64_t>(*now_ms));
  return std::nullopt;
}

}  // namespace

ApiResult UpdateFileSystem(const Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  if (file_system->state() != pb::EFS_AVAILABLE) return NotAvailable(*file_system);
  const double before_mibps = file_system->throughput().provisioned_mibps();
  if (auto error = SetThroughput(call.input, &*file_system)) return *error;
  if (auto error = CheckLifecycle(*file_system)) return *error;
  if (auto error = Apply24HourRule(call, before_mibps, &*file_system)) return *error;
  Store(call, *file_system);
  return Reply(202, Describe(call, *file_system));
}

}  // namespace openefs::control::efs
