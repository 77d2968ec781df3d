#include "control/file_systems/replication/lineage.h"

#include <algorithm>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "control/file_systems/replication/configuration.h"
#include "control/file_systems/replication/lag.h"

namespace openefs::control {
namespace {

constexpr char kSupersededPayload[] = "openefs/superseded-sync";

absl::Status MarkSuperseded(absl::Status status) {
  status.SetPayload(kSupersededPayload, absl::Cord());
  return status;
}

std::string ResumeCommand(const pb::EfsReplication& replication) {
  return absl::StrCat("`openefs replication resume ", replication.file_system(), "`");
}

pb::EfsReplication::Pause* PauseOf(pb::EfsReplication& side) {
  return side.destination().has_pause() ? side.mutable_destination()->mutable_pause() : nullptr;
}

std::string WhyNotResumed(const pb::EfsReplication& replication) {
  if (!replication.status().paused() || replication.deleting())
    return "The replication is not paused.";
  if (replication.status().refused()) return replication.status().error();
  return absl::StrCat("Only the destination's ", replication.by_consent() ? "account" : "cluster",
                      " can resume this replication.");
}

}  // namespace

ReplicaContent ContentOfReplica(const pb::EfsReplication& replication,
                                const pb::SnapshotsResult& stored, uint64_t last_transfer,
                                const std::vector<pb::EfsSnapshot>& records) {
  const pb::EfsReplication::Destination& state = replication.destination();
  // The record may be older than the shards. Then they have a transfer or pin that it lacks.
  const bool knows_shards = last_transfer <= state.transfer();
  const bool is_first_sync = LastSyncMs(replication) == 0;
  const auto pin =
      std::ranges::find(stored.snapshots(), stored.head().pin(), &pb::SnapshotRecord::number);
  if (pin == stored.snapshots().end()) {
    const bool is_unclaimed = state.existed() && state.transfer() == 0;
    return {std::nullopt, absl::StrCat("writable after ", last_transfer),
            is_first_sync && (knows_shards || is_unclaimed)};
  }
  const auto record = std::ranges::find(records, pin->uuid(), &pb::EfsSnapshot::id);
  const bool knows_pin =
      record != records.end() && record->origin() == pb::EfsSnapshot::REPLICATION;
  return {*pin, pin->uuid(), is_first_sync && knows_shards && knows_pin};
}

// An offer that release 7d5d84a7 has stored shows it only by its base.
bool DescendsFrom(const pb::SyncOffer& offer, const ReplicaContent& content) {
  return content.pin.has_value() &&
         (offer.ancestor() == content.pin->uuid() || offer.base() == content.pin->uuid());
}

absl::Status SupersededSync() {
  return MarkSuperseded(absl::NotFoundError("The source has begun another sync."));
}

bool IsSupersededSync(const absl::Status& status) {
  return status.GetPayload(kSupersededPayload).has_value();
}

absl::Status NotFoundAtPeer(const std::string& reason, const std::string& message) {
  const absl::Status error = absl::NotFoundError(message);
  return reason == kSupersededReason ? MarkSuperseded(error) : error;
}

absl::Status DivergedReplica(const pb::EfsReplication& replication, const ReplicaContent& content) {
  std::string cause = "it has been writable since its last sync";
  if (content.pin.has_value()) {
    const absl::Time time = absl::FromUnixMillis(static_cast<int64_t>(content.pin->created_ms()));
    cause = absl::FormatTime("the source's history lacks its state of %Y-%m-%d %H:%M:%S UTC", time,
                             absl::UTCTimeZone());
  }
  return absl::FailedPreconditionError(
      absl::StrCat("The replica may have newer data than its source: ", cause,
                   ". Fail over to use that data, or run ", ResumeCommand(replication),
                   " at the destination to keep it in a snapshot and sync again."));
}

absl::Status OvertakenReplica(const pb::EfsReplication& replication) {
  return absl::FailedPreconditionError(
      absl::StrCat("The source has synced with a later copy of this destination. In a clone, "
                   "delete the replication with "
                   "--local-only. After a recovery, run ",
                   ResumeCommand(replication), "."));
}

uint64_t KnownSequence(const pb::EfsReplication& replication) {
  return replication.has_source() ? replication.source().offer().sequence()
                                  : replication.destination().sequence();
}

// One sync may have begun since the sender read its record.
bool IsFromStalePeer(const pb::EfsReplication& replication, const pb::PeerRequest& request) {
  const uint64_t shared = replication.has_source() ? replication.source().offer().sequence()
                                                   : replication.destination().accepted_sequence();
  return request.has_sequence() && request.sequence() + 1 < shared;
}

absl::Status ResumePausedReplication(Draft& draft, const pb::EfsReplication& replication,
                                     uint64_t now_ms) {
  std::vector<pb::EfsReplication> sides = {replication};
  if (IsWithinAccount(replication)) {
    if (auto other = FindOtherSide(draft, replication)) sides.push_back(*std::move(other));
  }
  if (replication.deleting() || std::ranges::none_of(sides, PauseOf))
    return absl::FailedPreconditionError(WhyNotResumed(replication));
  for (pb::EfsReplication& side : sides) {
    if (pb::EfsReplication::Pause* pause = PauseOf(side)) pause->set_resumed(true);
    side.mutable_status()->clear_paused();
    side.mutable_status()->clear_error();
    side.mutable_status()->set_working_ms(now_ms);
    if (side.has_destination()) {
      auto& state = *side.mutable_destination();
      // The time exceeds all sequence numbers that a lost history has used.
      if (!state.has_sync()) state.set_sequence(std::max(state.sequence() + 1, now_ms));
      state.set_requested_ms(now_ms);
    }
    StoreReplication(draft, side);
  }
  return absl::OkStatus();
}

}  // namespace openefs::control
