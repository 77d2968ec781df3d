// What operations tell the file audit log. An event is written in the transaction of its change, so
// the two are undone, replicated and deduplicated together. These functions do nothing unless the
// segment is audited. They cannot fail, and their rows are exempt from the operation's limit.
#pragma once

#include "absl/strings/string_view.h"
#include "metadata/state/inode.h"
#include "proto/file_audit.pb.h"

namespace openefs::metadata {

// A name in a directory, and the file that has or had it.
struct AuditedEntry {
  InodeId directory;
  absl::string_view name;
  const Inode* file;
};

// For CREATE, LINK and REMOVE.
void AuditEntry(OperationContext& context, pb::FileAuditEvent::Kind kind, AuditedEntry entry);
// `replaced`: the file that had the new name; null: there was none.
void AuditRename(OperationContext& context, AuditedEntry from, AuditedEntry to,
                 const Inode* replaced);

pb::FileAuditEvent::Permissions PermissionsOf(const Inode& file);
// Records nothing if the file still has the permissions `before`.
void AuditPermissions(OperationContext& context, const pb::FileAuditEvent::Permissions& before,
                      const Inode& file);

// For MOUNT and UNMOUNT.
void AuditClient(OperationContext& context, pb::FileAuditEvent::Kind kind,
                 const pb::ClientRecord& client);

}  // namespace openefs::metadata
