// Which objects were unreferenced, and since which round. The list is too long for a record, so it
// lies in the bucket, in sealed parts. Each listing of the bucket reads the last list and writes a
// new one. A part that is lost or changed only makes its objects wait anew.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "control/file_systems/bucket/bucket.h"

namespace openefs::control {

// Calls block, and may be repeated after an error. One thread.
class GarbageReader {
 public:
  GarbageReader(std::string name, uint32_t parts) : name_(std::move(name)), parts_(parts) {}

  // Unset: the list lacks it. Ids must be asked for in ascending order.
  absl::StatusOr<std::optional<uint64_t>> SinceRound(const Bucket& bucket, BlobId id);

 private:
  std::string name_;
  uint32_t parts_;
  uint32_t next_part_ = 0;
  pb::GarbagePart part_;
};

// The same.
class GarbageWriter {
 public:
  GarbageWriter();

  // In ascending order.
  void Add(BlobId id, uint64_t since_round);
  // Stores what was added: all of it, or only if it is enough for a part.
  absl::Status Flush(const Bucket& bucket, bool all);

  const std::string& name() const { return name_; }
  uint32_t parts() const { return parts_; }

 private:
  std::string name_;
  uint32_t parts_ = 0;
  pb::GarbagePart part_;
};

absl::Status DeleteOtherGarbageLists(const Bucket& bucket, const std::string& kept);

}  // namespace openefs::control
