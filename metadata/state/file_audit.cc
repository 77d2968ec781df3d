#include "metadata/state/file_audit.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/acl/stored.h"
#include "metadata/schema/keys.h"
#include "metadata/state/client_instance.h"
#include "metadata/state/file_audit_table.h"

namespace openefs::metadata {
namespace {

constexpr size_t kMaxAuditedClientNameBytes = 256;

pb::FileAuditEvent NewFileAuditEvent(const OperationContext& context,
                                     pb::FileAuditEvent::Kind kind) {
  pb::FileAuditEvent event;
  event.set_kind(kind);
  *event.mutable_client() = context.audit->client();
  event.set_uid(context.credentials.uid());
  event.set_gid(context.credentials.gid());
  return event;
}

pb::AuditedPath PathOfEntry(const OperationContext& context, InodeId directory,
                            absl::string_view name) {
  pb::AuditedPath path = FindAuditedPath(context.txn, context.fs_id, directory);
  absl::StrAppend(path.mutable_names(), "/", name);
  return path;
}

pb::FileAuditEvent EventOfEntry(const OperationContext& context, pb::FileAuditEvent::Kind kind,
                                AuditedEntry entry) {
  pb::FileAuditEvent event = NewFileAuditEvent(context, kind);
  event.set_inode(entry.file->id);
  event.set_type(entry.file->record.type());
  *event.mutable_path() = PathOfEntry(context, entry.directory, entry.name);
  return event;
}

// Front-ends put the scope of the export, whose first bit is set, before the client's own name.
std::string AuditedNameOf(const pb::ClientRecord& client) {
  constexpr size_t kScopeBytes = 16;
  const std::string owner(HostOwnerOf(client));
  const bool has_scope = owner.size() >= kScopeBytes && (owner[0] & 0x80) != 0;
  return owner.substr(has_scope ? kScopeBytes : 0, kMaxAuditedClientNameBytes);
}

}  // namespace

void AuditEntry(OperationContext& context, pb::FileAuditEvent::Kind kind, AuditedEntry entry) {
  if (context.audit == nullptr) return;
  const Transaction::Exemption exemption(context.txn);
  pb::FileAuditEvent event = EventOfEntry(context, kind, entry);
  if (kind == pb::FileAuditEvent::CREATE) {
    *event.mutable_permissions() = PermissionsOf(*entry.file);
    // Inherited lists would fill the log with copies.
    event.mutable_permissions()->clear_acl();
    event.mutable_permissions()->clear_default_acl();
  }
  AppendFileAuditEvent(context, std::move(event));
}

void AuditRename(OperationContext& context, AuditedEntry from, AuditedEntry to,
                 const Inode* replaced) {
  if (context.audit == nullptr) return;
  const Transaction::Exemption exemption(context.txn);
  if (replaced != nullptr) {
    pb::FileAuditEvent removal =
        EventOfEntry(context, pb::FileAuditEvent::REMOVE,
                     {.directory = to.directory, .name = to.name, .file = replaced});
    removal.set_replaced(true);
    AppendFileAuditEvent(context, std::move(removal));
  }
  pb::FileAuditEvent event = EventOfEntry(context, pb::FileAuditEvent::RENAME, from);
  *event.mutable_new_path() = PathOfEntry(context, to.directory, to.name);
  AppendFileAuditEvent(context, std::move(event));
}

pb::FileAuditEvent::Permissions PermissionsOf(const Inode& file) {
  pb::FileAuditEvent::Permissions permissions;
  permissions.set_mode(file.record.mode());
  permissions.set_uid(file.record.uid());
  permissions.set_gid(file.record.gid());
  acl::CopyAcls(file.record, &permissions);
  return permissions;
}

void AuditPermissions(OperationContext& context, const pb::FileAuditEvent::Permissions& before,
                      const Inode& file) {
  const pb::InodeRecord& now = file.record;
  if (context.audit == nullptr ||
      PermissionsOf(file).SerializeAsString() == before.SerializeAsString())
    return;
  const Transaction::Exemption exemption(context.txn);
  pb::FileAuditEvent event = NewFileAuditEvent(context, pb::FileAuditEvent::SET_PERMISSIONS);
  event.set_inode(file.id);
  event.set_type(now.type());
  *event.mutable_old_permissions() = before;
  *event.mutable_permissions() = PermissionsOf(file);
  // Only directories know their names, and a search of the directory would hold up every client.
  if (!file.IsDirectory()) {
    event.set_lacks_name(true);
    event.set_directory(now.named_in());
  }
  *event.mutable_path() =
      FindAuditedPath(context.txn, context.fs_id, file.IsDirectory() ? file.id : now.named_in());
  AppendFileAuditEvent(context, std::move(event));
}

void AuditClient(OperationContext& context, pb::FileAuditEvent::Kind kind,
                 const pb::ClientRecord& client) {
  if (context.audit == nullptr) return;
  const Transaction::Exemption exemption(context.txn);
  // A client can outlive its file system, whose log nobody would purge again.
  if (!context.txn.Contains(keys::Inode(context.fs_id, kRootInode))) return;
  pb::FileAuditEvent event = NewFileAuditEvent(context, kind);
  event.set_client_name(AuditedNameOf(client));
  AppendFileAuditEvent(context, std::move(event));
}

}  // namespace openefs::metadata
