// After a change of the root key: what older ones have sealed in the records of the cluster is
// sealed by the new one. Whatever was done stays done, so any process may go on at any time. When
// nothing is left the cluster's record of root keys names the new one alone. The job goes on
// looking as long as this process has an older key: a host whose file was not changed yet may still
// use it.
#include <functional>
#include <string>
#include <utility>

#include "common/crypto/root_key_proof.h"
#include "common/log.h"
#include "control/cluster/keys/jobs.h"
#include "control/core/records/test_scale.h"
#include "control/core/scheduler/job.h"
#include "metadata/client/each_record.h"
#include "metadata/client/record_store.h"
#include "metadata/secrets/access_secret.h"
#include "metadata/secrets/backup_store_record.h"
#include "metadata/secrets/bucket_record.h"
#include "metadata/secrets/cluster_authority.h"
#include "metadata/secrets/master_key.h"
#include "metadata/secrets/notice_settings_record.h"
#include "metadata/secrets/root_key_claim.h"
#include "proto/bucket_keys.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr int64_t kIntervalMs = 30'000;

class SealAnewJob final : public Job {
 public:
  SealAnewJob(RootKeyPtr root_key, std::string role_authority)
      : root_key_(std::move(root_key)), role_authority_(std::move(role_authority)) {}
  const char* name() const override { return "seal_anew"; }
  int64_t interval_ms() const override { return ScaledWaitMs(kIntervalMs); }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  const RootKeyPtr root_key_;
  const std::string role_authority_;
};

// False: another change was faster, and the record has to be looked at again.
template <typename Message>
absl::StatusOr<bool> SealAnew(JobContext& context, metadata::RecordStore& records,
                              const SealingKey& root_key, const metadata::Record& record) {
  Message message;
  if (!message.ParseFromString(record.value)) return absl::DataLossError(record.key);
  if (!metadata::SealAnew(root_key, &message)) return true;
  context.items.Add();
  return records.Change(metadata::RecordChange().Replace(record, message.SerializeAsString()));
}

// True: nothing there needs an older key.
template <typename Message>
absl::StatusOr<bool> SealAllAnew(JobContext& context, metadata::RecordStore& records,
                                 const SealingKey& root_key, const std::string& prefix) {
  bool all = true;
  const absl::Status visited =
      metadata::ForEachRecord(records, prefix, [&](const metadata::Record& record) {
        const auto sealed = SealAnew<Message>(context, records, root_key, record);
        if (sealed.ok()) all &= *sealed;
        return sealed.status();
      });
  if (!visited.ok()) return visited;
  return all;
}

absl::StatusOr<RoundEnd> SealAnewJob::RunRound(JobContext& context) {
  if (root_key_ == nullptr || !root_key_->has_older()) return RoundEnd::kIdle;
  metadata::RecordStore records(&context.metadata, context.signal);
  const auto proofs = records.Read(efs_keys::RootKeyProof());
  if (!proofs.ok()) return proofs.status();
  // The authority's key follows from the root key also where that one has sealed nothing.
  const auto authority = metadata::KeepAuthority(records, *root_key_, role_authority_);
  if (!authority.ok()) return authority.status();
  if (!*authority) return RoundEnd::kMore;
  if (CountProofs(proofs->value) == 0) return RoundEnd::kIdle;  // nothing was ever sealed
  const std::string newest = WithoutOlderProofs(*root_key_, proofs->value);
  if (newest.empty()) {
    const absl::Status claimed = metadata::ClaimForRootKey(records, *root_key_);
    if (!claimed.ok()) return claimed;
    return RoundEnd::kMore;
  }
  const auto keys = SealAllAnew<pb::KmsKey>(context, records, *root_key_, efs_keys::KmsKeys());
  if (!keys.ok()) return keys.status();
  const auto secrets =
      SealAllAnew<pb::EfsAccessKey>(context, records, *root_key_, efs_keys::AccessKeys());
  if (!secrets.ok()) return secrets.status();
  const auto peers =
      SealAllAnew<pb::EfsAccessKey>(context, records, *root_key_, efs_keys::AllPeerKeys());
  if (!peers.ok()) return peers.status();
  if (!*keys || !*secrets || !*peers) return RoundEnd::kMore;
  const auto stores =
      SealAllAnew<pb::BackupStore>(context, records, *root_key_, metadata::kBackupStores);
  if (!stores.ok()) return stores.status();
  if (!*stores) return RoundEnd::kMore;
  const auto notices = SealAllAnew<pb::SealedNoticeSettings>(context, records, *root_key_,
                                                             metadata::kNoticeSettingsKey);
  if (!notices.ok()) return notices.status();
  const auto bucket =
      SealAllAnew<pb::BucketRecord>(context, records, *root_key_, bucket_keys::kRecord);
  if (!bucket.ok()) return bucket.status();
  if (!*notices || !*bucket) return RoundEnd::kMore;
  if (newest == proofs->value) return RoundEnd::kIdle;
  const auto changed = records.Change(metadata::RecordChange().Replace(*proofs, newest));
  if (!changed.ok()) return changed.status();
  if (*changed) Log(LogLevel::kInfo, "control.old_root_key_unused", {});
  return *changed ? RoundEnd::kDone : RoundEnd::kMore;
}

}  // namespace

std::unique_ptr<Job> MakeSealAnewJob(RootKeyPtr root_key, std::string role_authority) {
  return std::make_unique<SealAnewJob>(std::move(root_key), std::move(role_authority));
}

}  // namespace openefs::control
