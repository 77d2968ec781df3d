// Finds all rows of a file system in its group, a batch at a time. A migration sends them, and
// afterwards drops them, by the same walks.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"
#include "common/ids.h"
#include "metadata/state/context.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

using MovedRow = pb::UnloggedRows::Row;

// A batch holds up the group's other clients for some milliseconds.
inline constexpr int kBatchRows = 2'048;
inline constexpr size_t kBatchBytes = size_t{512} << 10;

// A sixteenth of an entry's work, because taking a row touches several.
inline int BatchRows(const ApplyEnvironment& environment) {
  return static_cast<int>(std::clamp<uint64_t>(environment.entry_rows / 16, 2, kBatchRows));
}

// Fills a batch. It changes nothing in the store.
class RowGatherer {
 public:
  RowGatherer(const OperationContext& context, FileSystemId fs, pb::RowBatch* batch)
      : context_(context), txn_(context.txn), fs_(fs), batch_(*batch) {}

  // Whether one of `parts` parts of the batch is full, or the operation has looked at many rows.
  bool IsFull(int parts = 1) const;
  size_t bytes() const { return bytes_; }

  // Adds the row as it stands, also if it is not there.
  void AddAlone(absl::string_view key);
  // The same, followed by the rows that no walk meets but through this one.
  void Add(absl::string_view key);

  // A walk goes on from `position` until the batch is full, and returns true at its end.

  // Names, inodes, extents, locks, meters, and the file system's parts of the queues.
  [[nodiscard]] bool WalkFiles(pb::WalkPosition* position);
  // The records of its opens and lock states, without their indices.
  [[nodiscard]] bool WalkStates(pb::WalkPosition* position);
  // The file system's clients, each with its record first and then all that it has.
  enum class States { kWithIndices, kLeftOut };
  [[nodiscard]] bool WalkClients(States states, pb::WalkPosition* position);

 private:
  struct Range {
    std::string begin;
    std::string end;
  };
  static Range Under(std::string prefix);

  bool WalkRanges(absl::Span<const Range> ranges, uint32_t first_part, pb::WalkPosition* position);
  bool BeginNextClient(pb::WalkPosition* position);
  bool BeginNextGuest(pb::WalkPosition* position);
  bool BeginNextOfAllClients(pb::WalkPosition* position);
  bool BeginIfOurs(pb::ClientRecord client, pb::WalkPosition* position);
  void Put(absl::string_view key, absl::string_view value);
  void AddIfThere(const std::string& key);
  void AddDependents(absl::string_view key, absl::string_view value);
  void AddState(uint64_t id);
  void AddDelegation(uint64_t id);

  const OperationContext& context_;
  const Transaction& txn_;
  const FileSystemId fs_;
  pb::RowBatch& batch_;
  size_t bytes_ = 0;
};

}  // namespace openefs::metadata
