// Releasing addresses: that of a mount target that was deleted rests before another one is served
// there. A front-end that has not heard of the deletion would show its clients, which may be
// another account's, the files of the old one.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "control/core/records/draft.h"
#include "control/core/scheduler/job.h"
#include "control/file_systems/provisioning/jobs.h"
#include "metadata/client/each_record.h"
#include "metadata/client/mount_addresses.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr int64_t kIntervalMs = 5'000;
// Counted from when this process has seen that it rests, so that no host's time of day matters. No
// front-end serves by older records for more than half of it (server/exports/export_table.cc).
constexpr int64_t kRestMs = 30'000;

class ReleaseAddressesJob final : public Job {
 public:
  const char* name() const override { return "release_addresses"; }
  int64_t interval_ms() const override { return kIntervalMs; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  struct Rest {
    std::string holder;  // key of the mount target that was deleted; each begins a new rest
    int64_t since_ms = 0;
  };
  using Rests = std::map<std::string, Rest>;  // by the record's key

  static absl::StatusOr<std::vector<metadata::Record>> ReadAll(metadata::RecordStore& records);
  void Follow(const std::vector<metadata::Record>& resting, int64_t now_ms);

  Rests rests_;
};

absl::StatusOr<std::vector<metadata::Record>> ReleaseAddressesJob::ReadAll(
    metadata::RecordStore& records) {
  std::vector<metadata::Record> all;
  const absl::Status read =
      metadata::ForEachRecord(records, efs_keys::RestingAddresses(), [&](const auto& record) {
        all.push_back(record);
        return absl::OkStatus();
      });
  if (!read.ok()) return read;
  return all;
}

void ReleaseAddressesJob::Follow(const std::vector<metadata::Record>& resting, int64_t now_ms) {
  Rests still;
  for (const metadata::Record& record : resting) {
    const auto known = rests_.find(record.key);
    const bool goes_on = known != rests_.end() && known->second.holder == record.value;
    still[record.key] = {record.value, goes_on ? known->second.since_ms : now_ms};
  }
  rests_ = std::move(still);
}

// Another mount target may have been given the address already, and waits for this.
absl::Status Release(metadata::RecordStore& records, const std::string& key,
                     const std::string& holder) {
  const std::string address = key.substr(efs_keys::RestingAddresses().size());
  return Decide(records, [&](Draft& draft) {
    if (draft.FindText(key) != holder) return false;
    draft.Remove(key);
    const std::string next = draft.FindText(efs_keys::Address(address));
    if (next.empty()) return true;  // an API server of an earlier build has freed it
    if (auto mount_target = draft.Find<pb::EfsMountTarget>(next)) {
      const auto rests = [&](const std::string& other) {
        return other != address && !draft.FindText(efs_keys::RestingAddress(other)).empty();
      };
      mount_target->set_address_rests(
          std::ranges::any_of(metadata::AddressesOf(*mount_target), rests));
      draft.Put(next, *mount_target);
    } else {
      draft.Remove(efs_keys::Address(address));
    }
    return true;
  });
}

absl::StatusOr<RoundEnd> ReleaseAddressesJob::RunRound(JobContext& context) {
  metadata::RecordStore records(&context.metadata, context.signal);
  const auto resting = ReadAll(records);
  if (!resting.ok()) return resting.status();
  const int64_t now_ms = context.clock.MonotonicMs();
  Follow(*resting, now_ms);
  for (const auto& [key, rest] : rests_) {
    if (now_ms - rest.since_ms < kRestMs) continue;
    if (absl::Status released = Release(records, key, rest.holder); !released.ok()) return released;
    context.items.Add();
  }
  return rests_.empty() ? RoundEnd::kIdle : RoundEnd::kDone;
}

}  // namespace

std::unique_ptr<Job> MakeReleaseAddressesJob() { return std::make_unique<ReleaseAddressesJob>(); }

}  // namespace openefs::control
