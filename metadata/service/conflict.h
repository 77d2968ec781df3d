// Which steps (unlogged_rows.h) may not run while a segment is on its way through the log. A step
// and such a segment must commute: neither may change a row of opens that the other reads or
// changes, and the segment may not take away the file that the step opens.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// From the narrowest to the widest.
enum class ScopeKind {
  kSlot,        // by a hash, so that two slots may seldom be taken for one
  kClient,      // 0: all clients of NFSv4.0, which only applying a request tells apart
  kFileSystem,  // all opens of its files
  kGroup,
};
using Scope = std::pair<ScopeKind, uint64_t>;
using Scopes = absl::InlinedVector<Scope, 4>;

inline constexpr Scope kWholeGroup = {ScopeKind::kGroup, 0};
inline constexpr Scope kMinorZeroClients = {ScopeKind::kClient, 0};

struct Conflict {
  Scopes scopes;  // no step runs that lies in one of them
  // It could have been a step itself, so the next ones of its client can be steps in a moment.
  bool is_step = false;
};

// Of a segment that is proposed.
Conflict ConflictOf(const pb::SegmentRequest& request, uint32_t rules);

// Of an entry, which may end the state of the clients that it names as lapsed.
Conflict ConflictOfLapsed(const pb::MetadataEntry& entry);

// The client of a request with a slot.
Scope ClientScopeOf(const pb::SegmentRequest& request);

// All in which a step lies. Nothing: it names several file systems or none, and is no step.
std::optional<Scopes> ScopesOfStep(const pb::SegmentRequest& request);

}  // namespace openefs::metadata
