// The rows of the file audit log: a ring of numbered events for each file system or shard. They are
// not versioned, so no snapshot, backup or replica has them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "common/ids.h"
#include "metadata/state/context.h"
#include "proto/file_audit.pb.h"

namespace openefs::metadata {

// A path is followed upwards through at most this many directories, and until it is this long.
// Readers resolve the rest. A change of these numbers needs a feature version.
inline constexpr int kMaxAuditedNames = 64;
inline constexpr size_t kMaxAuditedPathBytes = 1'024;

// The path of a directory, from the root or from the first ancestor that `fs` cannot follow.
pb::AuditedPath FindAuditedPath(const Transaction& txn, FileSystemId fs, InodeId directory);

pb::FileAuditHead LoadFileAuditHead(const Transaction& txn, FileSystemId fs);
// The event must be among those that the head names.
pb::FileAuditEvent LoadFileAuditEvent(const Transaction& txn, FileSystemId fs, uint64_t number);
std::optional<pb::FileAuditEvent> FindDirectoryRemoval(const Transaction& txn, FileSystemId fs,
                                                       InodeId directory);

// Stamps and stores the event, and overwrites the oldest ones beyond the log's size. Only counts it
// if the disks lack room. `context.audit` must be set.
void AppendFileAuditEvent(OperationContext& context, pb::FileAuditEvent event);

// Removes some of the log. True: nothing is left.
bool PurgeFileAudit(OperationContext& context, FileSystemId fs);

}  // namespace openefs::metadata
