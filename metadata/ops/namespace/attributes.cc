#include "metadata/ops/namespace/attributes.h"

#include "common/limits.h"
#include "metadata/ops/namespace/acls.h"
#include "metadata/ops/namespace/permission.h"
#include "metadata/rules.h"
#include "metadata/schema/extents.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/schema/merges.h"

namespace openefs::metadata {
namespace {

constexpr uint32_t kDefaultDirectoryMode = 0755;
constexpr uint32_t kDefaultFileMode = 0644;
constexpr uint32_t kSymlinkMode = 0777;  // nobody looks at it
constexpr uint32_t kMaxNanoseconds = 999'999'999;

bool ValidTime(const pb::SetTime& time) {
  return time.server_time() || time.time().nanoseconds() <= kMaxNanoseconds;
}

// Older replicas do not know the field, and so ignore it.
bool SetsBirthTime(const pb::AttributeChange& change, uint32_t rules) {
  return change.has_btime() && rules >= kRulesSettableBirthTime;
}

bool ValidTimes(const pb::AttributeChange& change, uint32_t rules) {
  if (SetsBirthTime(change, rules) && change.btime().nanoseconds() > kMaxNanoseconds) return false;
  return (!change.has_atime() || ValidTime(change.atime())) &&
         (!change.has_mtime() || ValidTime(change.mtime()));
}

// chown(2) as Linux restricts it: only the superuser gives files away; the owner may choose among
// his groups.
pb::FsError CheckOwnerChange(const pb::Credentials& who, const pb::AttributeChange& change,
                             const pb::InodeRecord& file) {
  if (IsSuperuser(who)) return pb::FS_OK;
  const bool owner = who.uid() == file.uid();
  if (change.has_uid() && !(owner && change.uid() == file.uid())) return pb::FS_PERM;
  if (!change.has_gid()) return pb::FS_OK;
  return owner && (change.gid() == file.gid() || InGroup(who, change.gid())) ? pb::FS_OK
                                                                             : pb::FS_PERM;
}

// A given time needs the owner; "now" needs the owner or write permission.
pb::FsError CheckTime(const pb::Credentials& who, const pb::SetTime& time,
                      const pb::InodeRecord& file) {
  if (OwnerOrSuperuser(who, file)) return pb::FS_OK;
  return time.server_time() ? CheckMode(who, file, kMayWrite) : pb::FS_PERM;
}

pb::FsError CheckTimes(const pb::Credentials& who, const pb::AttributeChange& change,
                       const pb::InodeRecord& file) {
  if (change.has_atime()) {
    if (pb::FsError error = CheckTime(who, change.atime(), file); error != pb::FS_OK) return error;
  }
  return change.has_mtime() ? CheckTime(who, change.mtime(), file) : pb::FS_OK;
}

pb::FsError CheckChange(const pb::Credentials& who, const pb::AttributeChange& change,
                        const pb::InodeRecord& file, uint32_t rules) {
  if (!ValidTimes(change, rules) || !FitsAcls(change, file, rules)) return pb::FS_INVAL;
  const bool needs_owner =
      change.has_mode() || SetsAcls(change, rules) || SetsBirthTime(change, rules);
  if (needs_owner && !OwnerOrSuperuser(who, file)) return pb::FS_PERM;
  if (pb::FsError error = CheckOwnerChange(who, change, file); error != pb::FS_OK) return error;
  return CheckTimes(who, change, file);
}

// Nobody makes a file run with a group he is not in.
uint32_t AllowedMode(const pb::Credentials& who, uint32_t mode, uint32_t gid) {
  mode &= kModeBits;
  return IsSuperuser(who) || InGroup(who, gid) ? mode : mode & ~kSetGid;
}

void SetTimes(const ApplyEnvironment& environment, const pb::AttributeChange& change,
              pb::InodeRecord* record) {
  const auto pick = [&](const pb::SetTime& time) {
    return time.server_time() ? Now(environment) : time.time();
  };
  if (change.has_atime()) *record->mutable_atime() = pick(change.atime());
  if (change.has_mtime()) *record->mutable_mtime() = pick(change.mtime());
  if (SetsBirthTime(change, environment.rules)) *record->mutable_btime() = change.btime();
}

uint32_t DefaultMode(pb::FileType type) {
  return type == pb::DIRECTORY ? kDefaultDirectoryMode : kDefaultFileMode;
}

}  // namespace

bool ChangesPermissions(const pb::AttributeChange& change, uint32_t rules) {
  return change.has_mode() || change.has_uid() || change.has_gid() || SetsAcls(change, rules);
}

bool ChangesAnything(const pb::AttributeChange& change, uint32_t rules) {
  return ChangesPermissions(change, rules) || change.has_atime() || change.has_mtime() ||
         SetsBirthTime(change, rules);
}

pb::FsError ChangeAttributes(OperationContext& context, const pb::AttributeChange& change,
                             Inode* inode) {
  const uint32_t rules = context.environment.rules;
  if (!ChangesAnything(change, rules)) return pb::FS_OK;
  pb::InodeRecord& record = inode->record;
  const pb::Credentials& who = context.credentials;
  if (pb::FsError error = CheckChange(who, change, record, rules); error != pb::FS_OK) return error;
  // The old mode is judged by the old group, and a mode in the same request by the new one.
  const bool clears_set_id = (change.has_uid() || change.has_gid()) && !inode->IsDirectory();
  if (clears_set_id) record.set_mode(ModeWithoutSetId(who, record, rules));
  if (change.has_uid()) record.set_uid(change.uid());
  if (change.has_gid()) record.set_gid(change.gid());
  if (change.has_mode() && record.type() != pb::SYMLINK) {
    record.set_mode(AllowedMode(who, LimitFirstMode(record, change.mode()), record.gid()));
    if (clears_set_id) record.set_mode(ModeWithoutSetId(who, record, rules));
  }
  record.clear_inherited_mode();
  if (SetsAcls(change, rules)) {
    SetAcls(change.acls(), &record);
    record.set_mode(AllowedMode(who, record.mode(), record.gid()));
  }
  SetTimes(context.environment, change, &record);
  TouchStatus(context.environment, inode);
  return pb::FS_OK;
}

pb::FsError InitializeAttributes(OperationContext& context, const pb::AttributeChange& attributes,
                                 const Inode& directory, Inode* inode) {
  const uint32_t rules = context.environment.rules;
  const pb::Credentials& who = context.credentials;
  pb::InodeRecord& record = inode->record;
  if (!ValidTimes(attributes, rules) || !FitsAcls(attributes, record, rules)) return pb::FS_INVAL;
  pb::FsError error = CheckOwnerChange(who, attributes, record);
  if (error != pb::FS_OK) return error;
  if (attributes.has_uid()) record.set_uid(attributes.uid());
  if (attributes.has_gid()) record.set_gid(attributes.gid());
  const uint32_t mode = attributes.has_mode() ? attributes.mode() : DefaultMode(record.type());
  record.set_mode(record.type() == pb::SYMLINK ? kSymlinkMode
                                               : AllowedMode(who, mode, record.gid()));
  if (SetsAcls(attributes, rules)) {  // RFC 8881 6.4.3: it takes the place of what is inherited
    SetAcls(attributes.acls(), &record);
  } else {
    InheritAcls(directory.record, attributes, &record);
  }
  if (attributes.has_size() && inode->IsRegular()) {
    if (attributes.size() > kMaxFileBytes) return pb::FS_FBIG;
    record.set_size(attributes.size());
  }
  SetTimes(context.environment, attributes, &record);
  return pb::FS_OK;
}

pb::FsError TruncateFile(OperationContext& context, uint64_t size, Inode* inode) {
  if (size > kMaxFileBytes) return pb::FS_FBIG;
  pb::InodeRecord& record = inode->record;
  if (size < record.size()) {
    bool trimmed_blob = false;
    FileData data = DataOf(context, inode);
    data.trimmed_blob = &trimmed_blob;
    if (!TruncateExtents(data, size)) return pb::FS_DELAY;
    // What lies behind a cut has not been looked at.
    if (size > 0 && (trimmed_blob || record.cuts_size() > 0)) NoteTrimmedBlob(data);
    if (context.environment.rules >= kRulesMetering) NoteDataChanged(data);
  }
  record.set_size(size);
  record.set_mode(ModeAfterDataChange(context.credentials, record, context.environment.rules));
  TouchContents(context.environment, inode);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
