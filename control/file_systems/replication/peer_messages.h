// Decodes what a peer sends, with bounded memory. Every error is INVALID_ARGUMENT. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "proto/changes.pb.h"
#include "proto/replication.pb.h"

namespace openefs::control {

// An API server must send a batch within 20 s, so a link needs about 2 Mbit/s for each sync.
inline constexpr uint64_t kSyncBatchDataBytes = uint64_t{4} << 20;
inline constexpr uint32_t kSyncBatchRows = 2'048;
inline constexpr uint32_t kMostBatchStarts = 64;
inline constexpr size_t kMaxPeerResponseBytes = size_t{32} << 20;
// Of error messages that are stored or passed on.
inline constexpr size_t kMaxPeerTextBytes = 400;

absl::StatusOr<pb::PeerRequest> ParsePeerRequest(const std::string& bytes);
absl::StatusOr<pb::PreparedReplica> ParsePreparedReplica(const std::string& bytes);
absl::StatusOr<pb::SyncOffer> ParseSyncOffer(const std::string& bytes);
// The batch must continue at `after` and advance. Transfer::Write validates its rows.
absl::StatusOr<pb::ChangeBatch> ParseSyncBatch(const std::string& bytes, const std::string& after);
// The same for an answer to `list_starts`. Its starts, if it has any, begin with `after` and
// ascend.
absl::StatusOr<pb::ChangeBatch> ParseBatchStarts(const std::string& bytes,
                                                 const std::string& after);

// FAILED_PRECONDITION for a message that lacks what 0.3.0 sends. `side` is the sender's.
absl::Status OutdatedPeer(const std::string& side);

}  // namespace openefs::control
