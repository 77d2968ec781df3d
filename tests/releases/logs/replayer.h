// Applies a recorded log to the state machine of the tree in which this is built.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "metadata/machine/state_machine.h"
#include "proto/metadata.pb.h"
#include "tests/releases/logs/logs.pb.h"

namespace openefs::old_logs {

// What an entry would do.
struct Trial {
  pb::MetadataEntry entry;                     // empty for an entry of Raft's own
  std::vector<pb::SegmentResponse> responses;  // of each segment; without results: it goes on later
  uint64_t rows = 0;
  metadata::KvWrites writes;
};

class Replayer {
 public:
  explicit Replayer(GroupId group);

  // The feature version of the next entry.
  uint32_t version() const { return machine_.rules(); }

  // Writes the rows that precede the entry. Call it before Try and Apply.
  void Plant(const Entry& entry);
  // Runs the entry by the rules of `version`, and keeps nothing. The state machine does not tell
  // how many rows an entry touched, and this does.
  Trial Try(const Entry& entry, uint32_t version);
  // Gives the entry to the state machine. `trial` is what Try returned at version().
  Outcome Apply(const Entry& entry, const Trial& trial);

 private:
  Replayer(GroupId group, std::unique_ptr<metadata::KvEngine> engine);

  const GroupId group_;
  metadata::KvEngine* const engine_;  // the machine's
  metadata::MetadataStateMachine machine_;
};

// CRC32C of responses, without the text of violations, which may differ between builds.
uint32_t DigestOfAnswers(std::vector<pb::SegmentResponse> responses);

}  // namespace openefs::old_logs
