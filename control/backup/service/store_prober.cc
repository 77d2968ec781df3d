#include "control/backup/service/store_prober.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/disk/physical_disks.h"
#include "common/paths.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/backup/engine/store_marks_layout.h"
#include "control/backup/engine/stores.h"
#include "control/backup/service/record_keys.h"
#include "control/backup/service/store_change.h"
#include "control/core/records/test_scale.h"
#include "control/core/records/typed_records.h"

namespace openefs::control {
namespace {

constexpr int64_t kProberPollMs = 1'000;
constexpr int64_t kStoreProbeEveryMs = 60'000;
// A bucket with Object Lock keeps every object that was ever written.
constexpr int64_t kWriteProbeEveryMs = 3'600'000;
constexpr int64_t kStoreProbeTimeoutMs = 20'000;
constexpr int64_t kStoreTrialTimeoutMs = 25'000;
constexpr int64_t kStoreTrialPollMs = 100;
constexpr size_t kMaxProbeErrorBytes = 500;

int64_t ProberNowMs() { return SystemClock::Get()->MonotonicMs(); }

std::string NewProbeObjectName() {
  return "probe-" + absl::BytesToHexString(SystemRandom::Get()->Bytes(8));
}

// A new mark makes every copy of the store older, also one of a store that takes no backups.
absl::Status TendStore(ObjectStore& objects, const metadata::RecordStore& records,
                       const pb::BackupStore& store, bool writes, std::string& expiry_rule) {
  if (writes || !expiry_rule.empty())
    expiry_rule = DescribeStoreExpiry(objects).value_or(expiry_rule);
  StoreMarks marks = MarksOfStore(objects, records, store);
  const absl::Status current = marks.CheckAllPlaces();
  if (LacksMark(current)) {
    return absl::UnavailableError(absl::StrCat(
        current.message(), ". To go on with this copy, repeat `openefs backup set-store`"));
  }
  OPENEFS_RETURN_IF_ERROR(current);
  return writes ? marks.Renew() : absl::OkStatus();
}

absl::Status TryStoreHere(const Repository& repository, const pb::BackupStoreTrial& trial,
                          bool writes) {
  if (!trial.object().empty()) {
    const absl::Status read = repository.store().Get(trial.object(), 0, 1).status();
    if (absl::IsNotFound(read))
      return absl::NotFoundError(trial.store().location().url() +
                                 " is a separate copy there, not shared storage");
    OPENEFS_RETURN_IF_ERROR(read);
  }
  if (!writes) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(repository.ListPoints().status());
  const std::string name = NewProbeObjectName();
  OPENEFS_RETURN_IF_ERROR(repository.store().Put(name, "probe"));
  return repository.store().Delete(name);
}

absl::StatusOr<StoreTrialResult> AwaitStoreTrial(metadata::MetadataClient& client,
                                                 const pb::BackupStoreTrial& trial) {
  metadata::RecordStore records(&client);
  OPENEFS_RETURN_IF_ERROR(
      records
          .Change(metadata::RecordChange().Put(backup_keys::kStoreTrial, trial.SerializeAsString()))
          .status());
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t now_ms, ClusterTimeMs(client));
  for (const int64_t end_ms = ProberNowMs() + kStoreTrialTimeoutMs;;
       StopSignal().Sleep(kStoreTrialPollMs)) {
    OPENEFS_ASSIGN_OR_RETURN(const auto probes, ReadStoreProbes(records, now_ms));
    StoreTrialResult result;
    for (const pb::BackupStoreProbe& probe : probes) {
      if (probe.trial_object() != trial.object()) {
        result.silent.push_back(probe.node());
      } else if (probe.trial_error().empty()) {
        ++result.passed;
      } else {
        return absl::FailedPreconditionError(
            absl::StrCat("the store was not set, because control node ", probe.node(),
                         " cannot use it: ", probe.trial_error()));
      }
    }
    if (result.silent.empty() || ProberNowMs() > end_ms) return result;
  }
}

}  // namespace

StoreProber::StoreProber(metadata::MetadataClient* client, RootKeyPtr root_key,
                         const std::string& node)
    : client_(client), root_key_(std::move(root_key)) {
  report_.set_node(ToValidUtf8(node));
  worker_.Start("store-prober", 0, [this] {
    Poll().IgnoreError();  // other checks report a system group that does not answer
    return ScaledWaitMs(kProberPollMs);
  });
}

std::optional<std::string> StoreProber::Attempt::Poll() {
  if (!result.valid()) return std::nullopt;
  if (result.wait_for(std::chrono::milliseconds(kStoreTrialPollMs)) == std::future_status::ready)
    return ToValidUtf8(std::string(result.get().message().substr(0, kMaxProbeErrorBytes)));
  if (ProberNowMs() < started_ms + kStoreProbeTimeoutMs) return std::nullopt;
  return "the store has not responded in time";
}

void StoreProber::Start(Attempt& attempt, const pb::BackupStoreTrial& trial, bool writes,
                        bool is_current) {
  const auto place = std::make_shared<std::promise<pb::BackupStoreProbe>>();
  attempt.place = place->get_future();
  const auto probe = [trial, writes, place, root_key = root_key_, signal = worker_.signal(),
                      client = client_,
                      rule = is_current ? expiry_rule_ : nullptr]() -> absl::Status {
    const std::string& url = trial.store().location().url();
    pb::BackupStoreProbe found;
    if (url.starts_with('/')) {  // this can hang too
      found.set_volume_id(VolumeIdOf(url));
      for (const std::string& disk : DisksBeneath(url)) found.add_disks(disk);
    }
    place->set_value(std::move(found));
    OPENEFS_ASSIGN_OR_RETURN(const Repository repository,
                             OpenBackupStore(trial.store(), root_key.get(), signal));
    if (rule != nullptr) {
      OPENEFS_RETURN_IF_ERROR(TendStore(repository.store(), metadata::RecordStore(client, signal),
                                        trial.store(), writes, *rule));
    }
    return TryStoreHere(repository, trial, writes);
  };
  attempt.result = std::async(std::launch::async, probe);
  attempt.started_ms = ProberNowMs();
}

absl::Status StoreProber::FollowTrial(const metadata::Record& record) {
  pb::BackupStoreTrial trial;
  if (record.revision == 0 || !trial.ParseFromString(record.value)) return absl::OkStatus();
  if (trial.object() != trial_object_ && !trial_.result.valid()) {
    trial_object_ = trial.object();
    Start(trial_, trial, /*writes=*/true);
  }
  if (const auto error = trial_.Poll()) {
    report_.set_trial_object(trial_object_);
    report_.set_trial_error(*error);
  }
  if (trial.object() != trial_object_ ||
      ProberNowMs() < trial_.started_ms + 2 * kStoreTrialTimeoutMs)
    return absl::OkStatus();
  // The command was interrupted, and the record holds credentials.
  return metadata::RecordStore(client_, worker_.signal())
      .Change(metadata::RecordChange().If(record).Remove(record.key))
      .status();
}

absl::Status StoreProber::FollowCurrentStore(const std::string& id) {
  if (id.empty()) {
    report_.clear_error();
    report_.clear_expiry_rule();
    return absl::OkStatus();
  }
  OPENEFS_ASSIGN_OR_RETURN(
      const auto record, metadata::RecordStore(client_, worker_.signal()).Read(kBackupStores + id));
  const int64_t now_ms = ProberNowMs();
  const bool is_due = record.revision != store_revision_ ||
                      now_ms >= current_.started_ms + ScaledWaitMs(kStoreProbeEveryMs);
  pb::BackupStoreTrial trial;
  if (is_due && !current_.result.valid() && trial.mutable_store()->ParseFromString(record.value)) {
    const bool writes = now_ms >= next_write_ms_ || !report_.error().empty();
    if (writes) next_write_ms_ = now_ms + kWriteProbeEveryMs;
    store_revision_ = record.revision;
    Start(current_, trial, writes, /*is_current=*/true);
  }
  if (const auto error = current_.Poll()) {
    report_.set_error(*error);
    if (!current_.result.valid()) report_.set_expiry_rule(*expiry_rule_);
    if (current_.place.valid() &&
        current_.place.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
      report_.clear_volume_id();
      report_.clear_disks();
      report_.MergeFrom(current_.place.get());
    }
  }
  if (record.revision != store_revision_) report_.clear_error();  // it is about another location
  return absl::OkStatus();
}

absl::Status StoreProber::FollowOtherStores(const std::string& current) {
  if (ProberNowMs() >= next_others_ms_) {
    metadata::RecordStore records(client_, worker_.signal());
    OPENEFS_ASSIGN_OR_RETURN(auto stores, ListBackupStores(records));
    next_others_ms_ = ProberNowMs() + ScaledWaitMs(kStoreProbeEveryMs);
    std::erase_if(stores, [&](const pb::BackupStore& store) { return store.id() == current; });
    // Erasing an attempt that hangs would wait for it.
    std::erase_if(others_, [&](const auto& other) {
      return !other.second.attempt.result.valid() &&
             std::ranges::count(stores, other.first, &pb::BackupStore::id) == 0;
    });
    for (const pb::BackupStore& store : stores) {
      pb::BackupStoreTrial trial;
      *trial.mutable_store() = store;
      Attempt& attempt = others_[store.id()].attempt;
      if (!attempt.result.valid()) Start(attempt, trial, /*writes=*/false);
    }
  }
  uint32_t unreachable = 0;
  for (auto& [id, other] : others_) {
    if (const auto error = other.attempt.Poll()) other.is_unreachable = !error->empty();
    unreachable += other.is_unreachable ? 1 : 0;
  }
  report_.set_unreachable_stores(unreachable);
  return absl::OkStatus();
}

// The order is total, so some node always keeps the jobs and records their errors.
absl::Status StoreProber::CompareWithPeers() {
  const auto faults = [](const pb::BackupStoreProbe& probe) {
    return std::pair(!probe.error().empty(), probe.unreachable_stores());
  };
  std::vector<pb::BackupStoreProbe> peers;
  if (faults(report_) != faults({})) {
    metadata::RecordStore records(client_, worker_.signal());
    OPENEFS_ASSIGN_OR_RETURN(const uint64_t now_ms, ClusterTimeMs(*client_, worker_.signal()));
    OPENEFS_ASSIGN_OR_RETURN(peers, ReadStoreProbes(records, now_ms));
  }
  has_better_peer_ = std::ranges::any_of(peers, [&](const pb::BackupStoreProbe& peer) {
    return peer.node() != report_.node() && faults(peer) < faults(report_);
  });
  return absl::OkStatus();
}

absl::Status StoreProber::Poll() {
  metadata::RecordStore records(client_, worker_.signal());
  const std::vector<std::string> keys = {backup_keys::kStoreTrial, kCurrentBackupStore};
  OPENEFS_ASSIGN_OR_RETURN(const auto found, records.Read(keys));
  OPENEFS_RETURN_IF_ERROR(FollowTrial(found.at(0)));
  OPENEFS_RETURN_IF_ERROR(FollowCurrentStore(found.at(1).value));
  OPENEFS_RETURN_IF_ERROR(FollowOtherStores(found.at(1).value));
  OPENEFS_RETURN_IF_ERROR(CompareWithPeers());
  if (report_.SerializeAsString() == reported_ && ProberNowMs() < next_report_ms_)
    return absl::OkStatus();
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t now_ms, ClusterTimeMs(*client_, worker_.signal()));
  report_.set_time_ms(now_ms);
  OPENEFS_RETURN_IF_ERROR(
      records
          .Change(metadata::RecordChange().Put(backup_keys::kStoreProbes + report_.node(),
                                               report_.SerializeAsString()))
          .status());
  reported_ = report_.SerializeAsString();
  next_report_ms_ = ProberNowMs() + kStoreProbeEveryMs;
  return absl::OkStatus();
}

absl::StatusOr<std::vector<pb::BackupStoreProbe>> ReadStoreProbes(metadata::RecordStore& records,
                                                                  uint64_t now_ms) {
  OPENEFS_ASSIGN_OR_RETURN(auto probes,
                           ListTyped<pb::BackupStoreProbe>(records, backup_keys::kStoreProbes));
  std::erase_if(
      probes, [&](const auto& probe) { return probe.time_ms() + 3 * kStoreProbeEveryMs < now_ms; });
  return probes;
}

absl::StatusOr<StoreTrialResult> TryStoreOnControlNodes(metadata::MetadataClient& client,
                                                        const SealingKey* root_key,
                                                        const pb::BackupStore& store) {
  OPENEFS_ASSIGN_OR_RETURN(const Repository repository,
                           OpenBackupStore(store, root_key, std::make_shared<StopSignal>()));
  pb::BackupStoreTrial trial;
  *trial.mutable_store() = store;
  trial.set_object(NewProbeObjectName());
  OPENEFS_RETURN_IF_ERROR(repository.store().Put(trial.object(), "probe"));
  absl::StatusOr<StoreTrialResult> result = AwaitStoreTrial(client, trial);
  OPENEFS_RETURN_IF_ERROR(repository.store().Delete(trial.object()));
  OPENEFS_RETURN_IF_ERROR(metadata::RecordStore(&client)
                              .Change(metadata::RecordChange().Remove(backup_keys::kStoreTrial))
                              .status());
  return result;
}

}  // namespace openefs::control
