// Which steps (unlogged_rows.h) may not run while an entry is on its way through the log. A step
// and such an entry must commute: neither may change a row of opens that the other reads or
// changes, and the entry may not take away the file that the step opens.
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

// No step that lies in one of them runs beside `entry`. A scope may be named several times.
Scopes ScopesOfEntry(const pb::MetadataEntry& entry, uint32_t rules);

// All in which a step lies. Nothing: it names several file systems or none, and is no step.
std::optional<Scopes> ScopesOfStep(const pb::SegmentRequest& request);

}  // namespace openefs::metadata
