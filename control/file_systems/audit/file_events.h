// Searches the file audit log of a file system. Calls block; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "metadata/client/metadata_client.h"
#include "proto/file_audit.pb.h"

namespace openefs::control {

// An event must match all conditions that are set.
struct FileEventQuery {
  uint64_t newest_ns = UINT64_MAX;
  uint64_t oldest_ns = 0;
  // Matches events at or below it, and renames of the directories above it. It begins with a slash,
  // has single slashes between its names and none at its end. Empty: any event.
  std::string path;
  std::optional<pb::FileAuditEvent::Kind> kind;
  std::optional<uint32_t> uid;  // effective or claimed
  std::optional<InodeId> inode;
  std::string address;  // of the client
  size_t limit = 100;
};

struct FileEvent {
  pb::FileAuditEvent record;
  // As AuditedPaths::Complete returns them. Empty: the event has none.
  std::string path;
  std::string new_path;
};

// Over all shards.
struct FileAuditTotals {
  uint64_t bytes = 0;
  uint64_t dropped = 0;
  uint64_t last_dropped_ns = 0;
  uint64_t overwritten_before_ns = 0;  // no later event was overwritten; 0: none was
};

struct FileEventPage {
  std::vector<FileEvent> events;    // newest first
  std::optional<uint64_t> next_ns;  // `newest_ns` of the next page
  FileAuditTotals totals;
};

// Examines a bounded number of events, so even an empty page can have a successor. It fails rather
// than leave out a shard that does not answer.
absl::StatusOr<FileEventPage> SearchFileEvents(metadata::MetadataClient& client, FileSystemId fs,
                                               const FileEventQuery& query);

}  // namespace openefs::control
