// After a master key was rotated: the data keys that its older material encrypts are encrypted by
// the newest. They stay the same keys, so no file's data is touched.
#include <map>
#include <string>
#include <utility>

#include "common/log.h"
#include "control/cluster/keys/jobs.h"
#include "control/core/scheduler/job.h"
#include "metadata/client/each_record.h"
#include "metadata/secrets/master_key.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

using metadata::MasterKey;

// Each round reads all file systems, once any key was rotated.
constexpr int64_t kIntervalMs = 5 * 60'000;

using KeysById = std::map<std::string, pb::KmsKey>;

absl::StatusOr<KeysById> FindRotated(metadata::RecordStore& records) {
  KeysById rotated;
  const absl::Status read =
      metadata::ForEachRecord(records, efs_keys::KmsKeys(), [&](const metadata::Record& record) {
        pb::KmsKey key;
        if (!key.ParseFromString(record.value)) return absl::DataLossError(record.key);
        if (key.materials_size() > 1 && key.state() == pb::KmsKey::ENABLED) rotated[key.id()] = key;
        return absl::OkStatus();
      });
  if (!read.ok()) return read;
  return rotated;
}

// False: no data key of it has older material.
absl::StatusOr<bool> Rewrap(const SealingKey& root, const pb::KmsKey& key, pb::EfsFileSystem* fs) {
  const absl::StatusOr<MasterKey> master = MasterKey::Open(root, key);
  if (!master.ok()) return master.status();
  bool changed = false;
  for (size_t version = 0; std::string & wrapped : *fs->mutable_data_keys()) {
    const std::string context = metadata::DataKeyContext(fs->id(), version++);
    if (MasterKey::MaterialOf(wrapped) + 1 >= static_cast<size_t>(key.materials_size())) continue;
    const absl::StatusOr<std::string> data_key = master->Decrypt(wrapped, context);
    if (!data_key.ok()) return data_key.status();
    wrapped = master->Encrypt(*data_key, context);
    changed = true;
  }
  return changed;
}

class RewrapDataKeysJob final : public Job {
 public:
  explicit RewrapDataKeysJob(RootKeyPtr root_key) : root_key_(std::move(root_key)) {}
  const char* name() const override { return "rewrap_data_keys"; }
  int64_t interval_ms() const override { return kIntervalMs; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  absl::Status Visit(JobContext& context, const KeysById& rotated, const metadata::Record& record);

  const RootKeyPtr root_key_;
};

// A record that somebody else changes meanwhile is met again in the next round.
absl::Status RewrapDataKeysJob::Visit(JobContext& context, const KeysById& rotated,
                                      const metadata::Record& record) {
  pb::EfsFileSystem fs;
  if (!fs.ParseFromString(record.value)) return absl::DataLossError(record.key);
  const auto key = rotated.find(fs.master_key());
  if (key == rotated.end() || !fs.kms().empty()) return absl::OkStatus();
  const absl::StatusOr<bool> rewrapped = Rewrap(*root_key_, key->second, &fs);
  if (!rewrapped.ok()) {
    Log(LogLevel::kWarning, "control.data_key_not_rewrapped",
        {{"file_system", fs.id()}, {"error", rewrapped.status().ToString()}});
  }
  if (!rewrapped.value_or(false)) return absl::OkStatus();
  metadata::RecordStore records(&context.metadata, context.signal);
  const auto changed =
      records.Change(metadata::RecordChange().Replace(record, fs.SerializeAsString()));
  if (changed.value_or(false)) context.items.Add();
  return changed.status();
}

absl::StatusOr<RoundEnd> RewrapDataKeysJob::RunRound(JobContext& context) {
  if (root_key_ == nullptr) return RoundEnd::kIdle;
  metadata::RecordStore records(&context.metadata, context.signal);
  const absl::StatusOr<KeysById> rotated = FindRotated(records);
  if (!rotated.ok()) return rotated.status();
  if (rotated->empty()) return RoundEnd::kIdle;
  const absl::Status visited = metadata::ForEachRecord(
      records, efs_keys::AllFileSystems(),
      [&](const metadata::Record& record) { return Visit(context, *rotated, record); });
  if (!visited.ok()) return visited;
  return RoundEnd::kDone;
}

}  // namespace

std::unique_ptr<Job> MakeRewrapDataKeysJob(RootKeyPtr root_key) {
  return std::make_unique<RewrapDataKeysJob>(std::move(root_key));
}

}  // namespace openefs::control
