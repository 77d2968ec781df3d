// Which steps (unlogged_rows.h) may not run while an entry is on its way through the log. A step
// and such an entry must commute: neither may change a row of opens that the other reads or
// changes, and the entry may not take away the file that the step opens.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/types/span.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// From the narrowest to the widest.
enum class ScopeKind {
  kSlot,        // by a hash, so that two slots may seldom be taken for one
  kClient,      // 0: all clients of NFSv4.0, which only applying a request tells apart
  kFileSystem,  // all opens of its files
  kGroup,
  kAnyEntry,  // of a step that runs beside no entry at all
};
using Scope = std::pair<ScopeKind, uint64_t>;
using Scopes = absl::InlinedVector<Scope, 4>;

// Every entry is in it without naming it.
inline constexpr Scope kAnyEntry = {ScopeKind::kAnyEntry, 0};

// No step that lies in one of them runs beside `entry`. A scope may be named several times.
Scopes ScopesOfEntry(const pb::MetadataEntry& entry, uint32_t rules);
// What `request` would add to those of an entry, while the `lapsed` clients have lapsed.
Scopes ScopesOfMutation(const pb::SegmentRequest& request, absl::Span<const uint64_t> lapsed,
                        uint32_t rules);

// All in which a step lies. Nothing: it names several file systems or none, and is no step.
std::optional<Scopes> ScopesOfStep(const pb::SegmentRequest& request);

// The scopes of several entries or steps together.
class ScopeCounts {
 public:
  void Add(const Scopes& scopes);
  void Remove(const Scopes& scopes);
  bool Meets(const Scopes& scopes) const;

 private:
  absl::flat_hash_map<Scope, int> counts_;
};

}  // namespace openefs::metadata
