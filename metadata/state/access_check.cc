#include "metadata/state/access_check.h"

#include "common/check.h"
#include "metadata/contract/mode_classes.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/client_table.h"
#include "metadata/state/credentials.h"
#include "metadata/state/delegation_table.h"
#include "metadata/state/doubts.h"
#include "metadata/state/inode.h"
#include "metadata/state/leased_opens.h"
#include "metadata/state/share.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {
namespace {

// The open whose access counts: a lock state has that of the open it came from (RFC 8881 9.1.2).
pb::StateRecord OpenOf(const Transaction& txn, const HeldState& state) {
  if (state.record.kind() == pb::StateRecord::OPEN) return state.record;
  pb::StateRecord open;
  OPENEFS_CHECK(txn.GetRecord(keys::State(state.record.open_state()), &open));
  return open;
}

// A stateid that stands for no open is checked against everybody's share reservations.
pb::FsError CheckSpecial(OperationContext& context, const pb::FileRef& file, bool write) {
  return FindDenial(context, file, write ? kShareWrite : kShareRead) ? pb::FS_SHARE_DENIED
                                                                     : pb::FS_OK;
}

// An open outlasts a change of the file's mode, but not the loss of the group or of root's rights.
// Only the opener can lose them. Linux sends COPY, ALLOCATE and SEEK as whoever has the descriptor.
bool KeepsGrounds(const pb::Credentials& who, const pb::StateRecord& open) {
  const bool is_squashed = open.as_superuser() && who.uid() == kSquashedId;
  const bool has_left = open.has_as_member_of() && who.uid() == open.opened_by() &&
                        !InGroup(who, open.as_member_of());
  return !open.unchecked() && !is_squashed && !has_left;
}

// What a client has opened by its delegation alone. It has looked at the mode bits then (RFC 8881
// 10.4.1), but with an answer of ACCESS that may be older than the user's loss of a group.
pb::FsError CheckDelegation(const OperationContext& context, const pb::Stateid& stateid,
                            const pb::FileRef& file, bool write, bool* permission_checked) {
  Delegation delegation;
  const pb::FsError error = FindDelegation(context, stateid, &delegation);
  if (error != pb::FS_OK) return error;
  if (!SameFile(delegation.record.file(), file)) return pb::FS_BAD_STATEID;
  if (write) return pb::FS_OPENMODE;
  *permission_checked =
      context.environment.rules < kRulesRevokedRights ||
      MustLoad(context.txn, file.fs_id(), file.inode()).record.uid() == context.credentials.uid();
  return pb::FS_OK;
}

// An open that another front-end has not registered yet, or never will.
bool MayBeUnregistered(const OperationContext& context, const pb::Stateid& stateid,
                       const pb::FileRef& file) {
  return UnknownLeasedOpen(context, stateid) != 0 &&
         (ClaimantOf(context) == Claimant::kOther || MayHaveLostOpens(context, file));
}

}  // namespace

void AddGrounds(const pb::OpenGrounds& grounds, pb::StateRecord* open) {
  if (grounds.as_superuser()) open->set_as_superuser(true);
  if (!grounds.has_as_member_of()) return;
  // By an ACL, reading and writing may rest on different groups.
  if (open->has_as_member_of() && open->as_member_of() != grounds.as_member_of())
    open->set_unchecked(true);
  open->set_as_member_of(grounds.as_member_of());
  if (!open->counted()) open->set_opened_by(grounds.opened_by());
}

pb::FsError CheckIoState(OperationContext& context, const pb::Stateid& stateid,
                         const pb::FileRef& file, bool write, bool* permission_checked) {
  *permission_checked = false;
  if (IsDelegationStateid(stateid)) {
    return CheckDelegation(context, stateid, file, write, permission_checked);
  }
  const StateidClass kind = ParseStateid(stateid).kind;
  // RFC 8881 8.2.3: the bypass stateid reads past reservations, and writes like the anonymous one.
  if (kind == StateidClass::kBypass && !write) return pb::FS_OK;
  if (kind == StateidClass::kBypass || kind == StateidClass::kAnonymous) {
    return CheckSpecial(context, file, write);
  }
  HeldState state;
  pb::FsError error = FindState(context, stateid, &state);
  if (error != pb::FS_OK && MayBeUnregistered(context, stateid, file)) {
    return write ? pb::FS_OPENMODE : CheckSpecial(context, file, false);
  }
  // After FS_BAD_STATEID the client would open the file anew, which may be gone or forbidden by
  // now.
  if (error != pb::FS_OK && IsInDoubt(context) && UnknownLeasedOpen(context, stateid) != 0)
    return pb::FS_DELAY;
  if (error != pb::FS_OK) return error;
  if (!SameFile(state.record.file(), file)) return pb::FS_BAD_STATEID;
  const uint32_t needed = write ? kShareWrite : kShareRead;
  // RFC 8881 9.1.2: READ may be done under an open for writing alone; we let it, as clients read
  // what they write only in part. Denials then count, and the caller checks the mode bits.
  const pb::StateRecord open = OpenOf(context.txn, state);
  const bool granted = (open.share_access() & needed) != 0;
  if (!granted && write) return pb::FS_OPENMODE;
  if (!granted && context.environment.rules >= kRulesDeniedReads &&
      FindDenial(context, file, kShareRead, &open)) {
    return pb::FS_SHARE_DENIED;
  }
  // In NFSv4.0 a stateid is all that names a client, and grants nothing to whoever did not open the
  // file (RFC 7530 16.16.6).
  const bool is_his = !open.counted() || open.opened_by() == context.credentials.uid();
  *permission_checked = granted && is_his && KeepsGrounds(context.credentials, open);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
