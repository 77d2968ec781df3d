// Automatic key rotation: adds new material to the master keys whose rotation date has come. The
// job rewrap_data_keys then encrypts the data keys of file systems with it.
#include <memory>
#include <utility>

#include "common/log.h"
#include "control/cluster/keys/jobs.h"
#include "control/core/resources/master_keys.h"
#include "control/core/scheduler/job.h"
#include "metadata/client/cluster_time.h"
#include "metadata/client/each_record.h"
#include "metadata/secrets/master_key.h"
#include "metadata/secrets/root_key_claim.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr int64_t kRotationCheckMs = 300'000;
constexpr int64_t kClusterTimeTimeoutMs = 5'000;

class RotateMasterKeysJob final : public Job {
 public:
  explicit RotateMasterKeysJob(RootKeyPtr root_key) : root_key_(std::move(root_key)) {}
  const char* name() const override { return "rotate_master_keys"; }
  int64_t interval_ms() const override { return kRotationCheckMs; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  absl::Status RotateIfDue(JobContext& context, const metadata::Record& record,
                           pb::KmsKey key) const;

  const RootKeyPtr root_key_;
};

// A key that somebody changes meanwhile is rotated in the next round.
absl::Status RotateMasterKeysJob::RotateIfDue(JobContext& context, const metadata::Record& record,
                                              pb::KmsKey key) const {
  const auto now_ms =
      metadata::ReadClusterTime(context.signal, context.metadata, kClusterTimeTimeoutMs);
  if (!now_ms.ok() || *now_ms < static_cast<int64_t>(key.next_rotation_ms()))
    return now_ms.status();
  metadata::RecordStore records(&context.metadata, context.signal);
  // Material sealed with the wrong root key would make the whole master key unreadable.
  if (absl::Status claimed = metadata::ClaimForRootKey(records, *root_key_); !claimed.ok()) {
    return claimed;
  }
  key.add_materials(metadata::MasterKey::MakeMaterial(*root_key_, key.id(),
                                                      static_cast<size_t>(key.materials_size())));
  key.set_automatic_rotations(key.automatic_rotations() + 1);
  ScheduleRotation(*now_ms, &key);
  const auto changed =
      records.Change(metadata::RecordChange().Replace(record, key.SerializeAsString()));
  if (changed.value_or(false)) {
    context.items.Add();
    Log(LogLevel::kInfo, "control.master_key_rotated",
        {{"key", key.id()}, {"account", key.account()}});
  }
  return changed.status();
}

absl::StatusOr<RoundEnd> RotateMasterKeysJob::RunRound(JobContext& context) {
  if (root_key_ == nullptr) return RoundEnd::kIdle;
  metadata::RecordStore records(&context.metadata, context.signal);
  RoundEnd end = RoundEnd::kIdle;
  absl::Status unreadable;  // does not keep the other keys from being rotated
  absl::Status status =
      metadata::ForEachRecord(records, efs_keys::KmsKeys(), [&](const metadata::Record& record) {
        pb::KmsKey key;
        if (!key.ParseFromString(record.value)) {
          unreadable = absl::DataLossError("the record " + record.key + " is malformed");
          return absl::OkStatus();
        }
        if (key.rotation_days() == 0 || key.state() != pb::KmsKey::ENABLED) return absl::OkStatus();
        end = RoundEnd::kDone;
        return RotateIfDue(context, record, std::move(key));
      });
  status.Update(unreadable);
  if (!status.ok()) return status;
  return end;
}

}  // namespace

std::unique_ptr<Job> MakeRotateMasterKeysJob(RootKeyPtr root_key) {
  return std::make_unique<RotateMasterKeysJob>(std::move(root_key));
}

}  // namespace openefs::control
