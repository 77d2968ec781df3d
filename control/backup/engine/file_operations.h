// The file operations of a restore into a live file system, as the superuser. They have no session
// that would detect a retry, so each one is idempotent.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "control/backup/engine/point_files.h"
#include "control/file_systems/transfer/transfer_context.h"

namespace openefs::control {

// Calls block; any thread.
class FileOperations {
 public:
  explicit FileOperations(TransferContext context) : context_(std::move(context)) {}

  absl::StatusOr<pb::FileRef> Root() const;
  // NOT_FOUND: there is no such name.
  absl::StatusOr<pb::FileRef> Lookup(const pb::FileRef& directory, const std::string& name) const;
  absl::StatusOr<pb::Attributes> GetAttributes(const pb::FileRef& file) const;
  // The first page.
  absl::StatusOr<std::vector<std::string>> ListNames(const pb::FileRef& directory) const;

  // With the type, owner, size and target of `record`, and mode 0700. Returns an existing file.
  absl::StatusOr<pb::FileRef> Create(const pb::FileRef& directory, const std::string& name,
                                     const pb::InodeRecord& record) const;
  absl::Status Write(const pb::FileRef& file, uint64_t offset, std::string data) const;
  absl::Status SetAttributes(const pb::FileRef& file, const BackedUpFile& source) const;
  // OUT_OF_RANGE: the file has too many links.
  absl::Status Link(const pb::FileRef& file, const pb::FileRef& directory,
                    const std::string& name) const;
  absl::Status Rename(const pb::FileRef& from, const std::string& old_name, const pb::FileRef& to,
                      const std::string& new_name) const;
  absl::Status Remove(const pb::FileRef& directory, const std::string& name) const;

 private:
  // The operation works on the registers `current` and `saved`.
  absl::StatusOr<pb::SegmentResponse> Run(pb::Operation operation,
                                          const std::optional<pb::FileRef>& current,
                                          const std::optional<pb::FileRef>& saved = {}) const;

  const TransferContext context_;
};

}  // namespace openefs::control
