// The actions of the API that the controller uses, with typed results.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "csi/controller/api_client.h"
#include "csi/service/ids.h"

namespace openefs::csi {

using Tags = std::map<std::string, std::string>;

struct FileSystemInfo {
  std::string id;
  std::string creation_token;
  std::string state;  // "creating", "available", "updating", "deleting" or "error"
  Tags tags;
  std::string progress;  // of a copy, for messages

  // Empty if there is no such tag.
  std::string Tag(const std::string& key) const;
};

struct SnapshotInfo {
  std::string id;
  std::string name;  // empty: it is not in .snapshot
  bool is_manual = false;
  int64_t created_s = 0;
};

// Any thread. Errors are ApiClient's.
class StorageApi {
 public:
  explicit StorageApi(ApiSettings settings) : client_(std::move(settings)) {}

  // `settings` are members of CreateFileSystem. A `source` without a snapshot is copied as it is
  // now. If the token is taken, the result is the file system that has it.
  absl::StatusOr<FileSystemInfo> Create(const std::string& token, boost::json::object settings,
                                        const Tags& tags, const std::optional<SnapshotId>& source);
  absl::StatusOr<FileSystemInfo> Describe(const std::string& file_system);
  absl::StatusOr<std::optional<FileSystemInfo>> FindByToken(const std::string& token);
  absl::Status PutTags(const std::string& file_system, const Tags& tags);
  // The limit on bytes that all of the file system enforces now. 0: none.
  absl::StatusOr<int64_t> EnforcedQuota(const std::string& file_system);
  // Fails with FileSystemHasSnapshots while manual snapshots remain.
  absl::Status DeleteUnused(const std::string& file_system);

  absl::StatusOr<SnapshotInfo> CreateSnapshot(const std::string& file_system,
                                              const std::string& name, const std::string& token);
  // Only complete snapshots count. Empty: the snapshot or its file system does not exist.
  absl::StatusOr<std::optional<SnapshotInfo>> FindSnapshot(const SnapshotId& id);
  absl::StatusOr<std::vector<SnapshotInfo>> ListSnapshots(const std::string& file_system);
  absl::StatusOr<SnapshotInfo> HoldSnapshot(const SnapshotId& id, const std::string& holder);
  // These succeed if the snapshot or its file system does not exist.
  absl::Status ReleaseSnapshot(const SnapshotId& id, const std::string& holder);
  absl::Status DeleteSnapshot(const SnapshotId& id);

 private:
  ApiClient client_;
};

}  // namespace openefs::csi
