#include "control/replication/source.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/sigv4.h"
#include "common/text.h"
#include "control/metering/meters.h"
#include "control/records/typed_records.h"
#include "control/replication/configuration.h"
#include "control/replication/lag.h"
#include "control/replication/peer_messages.h"
#include "control/replication/replica_access.h"
#include "control/transfer/read_changes.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

absl::Status UnknownReplication() {
  return absl::FailedPreconditionError("The source has no such replication configuration.");
}

absl::Status SupersededSync() { return absl::NotFoundError("The source has begun another sync."); }

class SyncSource {
 public:
  SyncSource(const ReplicationServices& services, pb::EfsReplication replication,
             const pb::EfsFileSystem& owner)
      : services_(services),
        replication_(std::move(replication)),
        owner_(owner),
        records_(&services.metadata, services.signal),
        catalog_(&services.metadata, services.signal, replication_.account(),
                 replication_.file_system()) {}

  absl::StatusOr<std::string> Begin(const pb::PeerRequest::BeginSync& request) {
    const auto now_ms = ClusterTimeMs(services_.metadata, services_.signal);
    if (!now_ms.ok()) return now_ms.status();
    if (request.sequence() > current().offer().sequence())
      OPENEFS_RETURN_IF_ERROR(MakeOffer(request));
    if (!IsCurrent(request.sequence())) return SupersededSync();
    OPENEFS_RETURN_IF_ERROR(
        ReleaseSnapshotsBefore(catalog_, replication_, current().to(), current().from()));
    pb::SyncOffer offer = current().offer();
    offer.set_age_ms(ElapsedSinceMs(offer.snapshot().created_ms(), *now_ms));
    if (request.wants_access_rules()) {
      OPENEFS_ASSIGN_OR_RETURN(*offer.mutable_access_rules(),
                               AccessRulesToOffer(records_, replication_, owner_));
    }
    return offer.SerializeAsString();
  }

  absl::StatusOr<std::string> Read(const pb::PeerRequest::Read& request) const {
    if (!IsCurrent(request.sequence())) return SupersededSync();
    const auto context = services_.WithDataOf(owner_);
    if (!context.ok()) return context.status();
    const auto batch =
        ReadChanges(*context, {request.shard(), current().from(), current().to(), request.after(),
                               kSyncBatchRows, kSyncBatchDataBytes});
    if (!batch.ok()) return batch.status();
    return batch->SerializeAsString();
  }

  absl::Status AcceptReport(const pb::SyncStatus& report) {
    const auto now_ms = ClusterTimeMs(services_.metadata, services_.signal);
    if (!now_ms.ok()) return now_ms.status();
    const auto store = [&](Draft& draft) {
      pb::SyncStatus& status = *replication_.mutable_status();
      status.set_enabled(report.enabled());
      status.set_syncing(report.syncing());
      *status.mutable_progress() = report.progress();
      status.set_error(ToValidUtf8(report.error(), kMaxPeerTextBytes));
      if (report.error().empty()) status.set_working_ms(*now_ms);
      const uint64_t offered_ms = current().offer().snapshot().created_ms();
      RecordSync(draft, std::min(report.synced_ms(), offered_ms), *now_ms, &replication_);
    };
    OPENEFS_RETURN_IF_ERROR(Update(store));
    // The holds must not expire under a sync that takes weeks.
    const pb::SyncOffer& offer = current().offer();
    if (!current().has_offer() ||
        ElapsedSinceMs(offer.snapshot().created_ms(), *now_ms) < kFailbackWindowMs / 2)
      return absl::OkStatus();
    for (const std::string& id : {offer.snapshot().id(), offer.base()}) {
      if (!id.empty())
        OPENEFS_RETURN_IF_ERROR(catalog_.Hold(id, ReplicationHold(replication_)).status());
    }
    return absl::OkStatus();
  }

 private:
  const pb::EfsReplication::Source& current() const { return replication_.source(); }
  bool IsCurrent(uint64_t sequence) const {
    return current().has_offer() && current().offer().sequence() == sequence;
  }

  absl::Status Update(absl::FunctionRef<void(Draft&)> change) {
    return DecideOrFail(records_, [&](Draft& draft) {
      auto stored = RefreshReplication(draft, replication_);
      if (!stored) return UnknownReplication();
      replication_ = *std::move(stored);
      change(draft);
      StoreReplication(draft, replication_);
      return absl::OkStatus();
    });
  }

  absl::Status MakeOffer(const pb::PeerRequest::BeginSync& request) {
    const auto base = HoldCommonSnapshot(request);
    if (!base.ok()) return base.status();
    const auto snapshot = catalog_.Take(
        {.id = SnapshotIdFor(absl::StrCat("sync/", replication_.id(), request.sequence())),
         .origin = pb::EfsSnapshot::REPLICATION,
         .hold = ReplicationHold(replication_)});
    if (!snapshot.ok()) return snapshot.status();
    pb::SyncOffer offer;
    offer.set_sequence(request.sequence());
    offer.mutable_snapshot()->set_id(snapshot->id());
    offer.mutable_snapshot()->set_created_ms(snapshot->created_ms());
    offer.set_base(base->id());
    offer.set_estimated_bytes(EstimateBytes(*base, *snapshot));
    return Update([&](Draft&) {
      if (current().offer().sequence() >= request.sequence()) return;
      *replication_.mutable_source()->mutable_offer() = offer;
      replication_.mutable_source()->set_from(base->number());
      replication_.mutable_source()->set_to(snapshot->number());
    });
  }

  // An empty record if there is none.
  absl::StatusOr<pb::EfsSnapshot> HoldCommonSnapshot(const pb::PeerRequest::BeginSync& request) {
    for (const pb::SharedSnapshot& candidate : request.bases()) {
      if (!IsSnapshotId(candidate.id())) continue;
      const auto own = catalog_.Find(candidate.id());
      if (absl::IsNotFound(own.status())) continue;
      if (!own.ok()) return own.status();
      if (own->origin() == pb::EfsSnapshot::REPLICATION &&
          own->created_ms() == candidate.created_ms()) {
        return catalog_.Hold(own->id(), ReplicationHold(replication_));
      }
    }
    return pb::EfsSnapshot();
  }

  // What clients have written since the base, but at most the size of the file system.
  uint64_t EstimateBytes(const pb::EfsSnapshot& base, const pb::EfsSnapshot& snapshot) const {
    constexpr uint64_t kMinutesInOneRead = 1'400;
    const uint64_t minutes = ElapsedSinceMs(base.created_ms(), snapshot.created_ms()) / 60'000 + 1;
    const bool is_recent = minutes <= kMinutesInOneRead;
    const auto meters =
        ReadMeters(services_.metadata, {owner_.fs_id()}, is_recent ? minutes : 0, services_.signal);
    if (meters.empty()) return 0;
    const pb::MeterResult& meter = meters.begin()->second;
    const uint64_t size = std::max<int64_t>(meter.usage().bytes(), 0);
    uint64_t written = 0;
    for (const pb::MeterMinute& minute : meter.minutes()) written += minute.io().data_write().sum();
    return is_recent ? std::min(written, size) : size;
  }

  const ReplicationServices& services_;
  pb::EfsReplication replication_;
  const pb::EfsFileSystem& owner_;
  metadata::RecordStore records_;
  SnapshotCatalog catalog_;
};

}  // namespace

absl::StatusOr<std::string> ServeDestination(const ReplicationServices& services,
                                             const std::string& account,
                                             const std::string& file_system,
                                             const pb::PeerRequest& request) {
  metadata::RecordStore records(&services.metadata, services.signal);
  Draft draft(records, /*again=*/false);
  auto replication = draft.Find<pb::EfsReplication>(efs_keys::Replication(account, file_system));
  const auto owner = draft.Find<pb::EfsFileSystem>(efs_keys::FileSystem(account, file_system));
  OPENEFS_RETURN_IF_ERROR(draft.status());
  if (!owner || !replication || !replication->has_source() ||
      !SameSignature(replication->id(), request.replication()))
    return UnknownReplication();
  SyncSource source(services, *std::move(replication), *owner);
  if (request.has_begin_sync()) return source.Begin(request.begin_sync());
  if (request.has_read()) return source.Read(request.read());
  if (!request.has_report()) return absl::InvalidArgumentError("A source has no such call.");
  OPENEFS_RETURN_IF_ERROR(source.AcceptReport(request.report()));
  return std::string();
}

}  // namespace openefs::control
