#include <memory>
#include <utility>

#include "control/api/kms/actions.h"
#include "control/api/kms/keys.h"
#include "control/core/resources/metadata_error.h"
#include "metadata/client/cluster_time.h"

namespace openefs::control::kms {
namespace {

constexpr int64_t kDayMs = 24 * 60 * 60 * 1'000;
constexpr int64_t kUsualDays = 30;
constexpr int64_t kPatienceMs = 1'000;  // an API server ends within a second

ApiReply Scheduled(const Call& call, const pb::KmsKey& key, int64_t days) {
  return Store(call, key,
               {{"KeyId", ArnOf(call, key)},
                {"DeletionDate", static_cast<int64_t>(key.deletion_ms() / 1'000)},
                {"KeyState", "PendingDeletion"},
                {"PendingWindowInDays", days}});
}

}  // namespace

// A background job removes the key (control/cluster/keys/remove_master_keys.cc). Both go by the
// time of the cluster: a host whose clock is wrong must not end a key early.
ApiResult ScheduleKeyDeletion(const Call& call) {
  const int64_t days =
      call.input.Has("PendingWindowInDays") ? call.input.Number("PendingWindowInDays") : kUsualDays;
  FoundKey found = FindKey(call, call.input.Text("KeyId"));
  auto* key = std::get_if<pb::KmsKey>(&found);
  const bool scheduled = key != nullptr && key->state() == pb::KmsKey::PENDING_DELETION;
  if (scheduled && call.records.again()) return Scheduled(call, *key, days);
  found = FindKeyToChange(call, call.input.Text("KeyId"));
  if (auto* error = std::get_if<ApiError>(&found)) return std::move(*error);
  const auto now_ms = metadata::ReadClusterTime(std::make_shared<StopSignal>(),
                                                call.services.metadata, kPatienceMs);
  if (!now_ms.ok()) return ErrorOf(now_ms.status());
  key = &std::get<pb::KmsKey>(found);
  key->set_state(pb::KmsKey::PENDING_DELETION);
  key->set_deletion_ms(static_cast<uint64_t>(*now_ms + days * kDayMs));
  return Scheduled(call, *key, days);
}

}  // namespace openefs::control::kms
