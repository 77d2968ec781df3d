// What a metadata operation is. One class, one file each (metadata/ops/<name>.cc). The driver
// (metadata/ops/driver/segment.h) owns registers, deduplication, roll-back and limits; an operation
// owns its meaning. An apply is deterministic: time, random bits and lapsed leases come from the
// entry.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "metadata/state/context.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// What operations state as the most rows that they touch (metadata/state/budget.h). Those of a
// mutation are never more than these, which is also what holds where an operation states nothing.
inline constexpr uint64_t kMostRows = 40'000;
// Enough for whatever deals with a few files, clients and states.
inline constexpr uint64_t kFewRows = 128;
// Freeing 1,000 extents (kMaxExtentsPerEntry) with their blobs.
inline constexpr uint64_t kRowsToFree = 10'000;
// Comparing with up to 1,024 opens that deny something (kMaxOpensBesideDenial), and their clients.
inline constexpr uint64_t kRowsOfDenials = 3'200;

// Each operation declares
//   using Request = pb::Lookup;
//   static constexpr bool kMutating = false;
//   static constexpr bool kInSystemGroup = false;
//   static constexpr uint64_t kMaxRows = kFewRows;  // see metadata/state/budget.h
//   static pb::FsError Apply(OperationContext&, const Request&, pb::OperationResult*);
// and is one line of the list in metadata/ops/driver/table.cc. One that only reads is also listed
// in metadata/contract/mutations.cc. An Apply that returns anything but FS_OK has its changes
// rolled back by the driver (the few that must keep some, like an expired client's, say so with
// kKeepsChangesOnError). The driver sets result->error(). An operation that release 0.3.0 lacks
// says with kSinceRules which feature version it came with.

// Runs `operation` and, where it fails, rolls back. Sets result->error().
void ApplyOperation(OperationContext& context, const pb::Operation& operation,
                    pb::OperationResult* result);

// Its kSinceRules, or else 0. Below that feature version a leader refuses it, because another
// replica may not know it.
uint32_t SinceRules(const pb::Operation& operation);
// Lower-case snake name, for metrics and logs: "write_commit".
absl::string_view OperationName(const pb::Operation& operation);

}  // namespace openefs::metadata
