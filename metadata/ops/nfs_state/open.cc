#include "metadata/ops/nfs_state/open.h"

#include <optional>

#include "common/acl/stored.h"
#include "common/check.h"
#include "common/crc64.h"
#include "metadata/contract/named_states.h"
#include "metadata/ops/namespace/acls.h"
#include "metadata/ops/namespace/attributes.h"
#include "metadata/ops/namespace/directory.h"
#include "metadata/ops/namespace/permission.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/access_check.h"
#include "metadata/state/client_instance.h"
#include "metadata/state/client_table.h"
#include "metadata/state/delegation_table.h"
#include "metadata/state/delegations.h"
#include "metadata/state/doubts.h"
#include "metadata/state/inode.h"
#include "metadata/state/limits.h"
#include "metadata/state/orphans.h"
#include "metadata/state/share.h"
#include "metadata/state/snapshot_directory.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {
namespace {

// The file an OPEN found or made.
struct Target {
  Inode file;
  bool created = false;        // by this very operation
  bool own_exclusive = false;  // by an earlier try of this one: same verifier
  pb::ChangeInfo change;       // of the directory
};

pb::FsError CheckRequest(const OperationContext& context, const pb::Open& request) {
  if (context.client_id == 0) return pb::FS_STALE_CLIENTID;  // an open belongs to a session
  if (context.environment.WallMs() < context.reclaim_until_ms) return pb::FS_GRACE;  // 18.51.3
  const bool valid = request.share_access() >= kShareRead && request.share_access() <= kShareBoth &&
                     request.share_deny() <= kShareBoth &&
                     request.owner().owner().size() <= kMaxOwnerBytes;
  if (!valid) return pb::FS_INVAL;
  // CLAIM_FH names a file that is there.
  const bool create = request.create_mode() != pb::Open::NO_CREATE;
  return create && request.claim() != pb::Open::NULL_NAME ? pb::FS_INVAL : pb::FS_OK;
}

// What an exclusive creation stores to recognize its own retry. Linux builds the verifier from
// uptime and process id, so cloned hosts send equal ones: the client instance tells them apart.
// 0 matches no file.
uint64_t CreationVerifier(const OperationContext& context, const pb::Open& request) {
  if (context.environment.rules < kRulesExclusiveCreator) return request.verifier();
  const std::optional<pb::ClientRecord> client = FindClient(context.txn, context.client_id);
  return client.has_value() ? Crc64(InstanceOf(*client), Crc64(request.verifier())) : 0;
}

// A name that is there already, under each way to create (18.16.3).
pb::FsError MeetExisting(const OperationContext& context, const pb::Open& request, Target* target) {
  switch (request.create_mode()) {
    case pb::Open::GUARDED:
      return pb::FS_EXIST;
    case pb::Open::EXCLUSIVE: {
      const uint64_t verifier = CreationVerifier(context, request);
      target->own_exclusive = verifier != 0 && target->file.IsRegular() &&
                              target->file.record.exclusive_verifier() == verifier;
      return target->own_exclusive ? pb::FS_OK : pb::FS_EXIST;
    }
    default:
      return pb::FS_OK;
  }
}

pb::FsError CreateFile(OperationContext& context, const pb::Open& request, Inode* directory,
                       Target* target) {
  if (request.create_mode() == pb::Open::NO_CREATE) return pb::FS_NOENT;
  pb::FsError error = CreateEntry(context, directory, request.name(), pb::REGULAR,
                                  request.attributes(), &target->file);
  if (error != pb::FS_OK) return error;
  if (request.create_mode() == pb::Open::EXCLUSIVE) {
    target->file.record.set_exclusive_verifier(CreationVerifier(context, request));
    AwaitFirstMode(directory->record, request.attributes(), &target->file.record);
    StoreInode(context.txn, &target->file);
  }
  target->created = true;
  return pb::FS_OK;
}

pb::FsError FindOrCreate(OperationContext& context, const pb::Open& request, Target* target) {
  Inode directory;
  pb::FsError error = LoadCurrentDirectory(context, &directory);
  if (error != pb::FS_OK) return error;
  error = CheckName(request.name());
  if (error != pb::FS_OK) return error;
  error = CheckMode(context.credentials, directory.record, kMayExecute);
  if (error != pb::FS_OK) return error;
  const uint64_t before = directory.record.change();
  pb::DirentRecord entry;
  if (FindEntry(context.txn, directory, request.name(), &entry)) {
    error = LoadLinked(context, directory.fs, entry.inode(), &target->file);
    if (error == pb::FS_OK) error = MeetExisting(context, request, target);
  } else if (FindVirtualName(context, directory, request.name())) {
    const bool must_create =
        request.create_mode() == pb::Open::GUARDED || request.create_mode() == pb::Open::EXCLUSIVE;
    error = must_create ? pb::FS_EXIST : pb::FS_ISDIR;
  } else {
    error = CreateFile(context, request, &directory, target);
  }
  SetChange(context.environment.rules, before, directory, &target->change);
  return error;
}

bool Truncates(const pb::Open& request) {
  return request.create_mode() == pb::Open::UNCHECKED && request.attributes().has_size() &&
         request.attributes().size() == 0;
}

// Who may execute a file may read it: the server cannot tell the two apart (18.16.3 leaves it to
// ACCESS, and Linux asks that).
AccessVerdict JudgeOpen(const pb::Credentials& who, const pb::Open& request,
                        const pb::InodeRecord& file) {
  const bool writes = (request.share_access() & kShareWrite) != 0 || Truncates(request);
  uint32_t wanted = writes ? kMayWrite : 0;
  if ((request.share_access() & kShareRead) != 0)
    wanted |= Permits(who, file, kMayRead) ? kMayRead : kMayExecute;
  return JudgeAccess(who, file, wanted);
}

pb::FsError CheckPermission(const OperationContext& context, const pb::Open& request,
                            const Inode& file) {
  return JudgeOpen(context.credentials, request, file.record).permits ? pb::FS_OK : pb::FS_ACCESS;
}

// Whether those who read the file by a delegation must know (10.4).
bool Disturbs(const pb::Open& request) {
  return (request.share_access() & kShareWrite) != 0 || (request.share_deny() & kShareRead) != 0 ||
         Truncates(request);
}

// Who repeats an exclusive creation may use the file whatever its mode is. Another user could have
// guessed the verifier.
bool IsCreator(const OperationContext& context, const Target& target) {
  return target.own_exclusive && (context.environment.rules < kRulesOwnersVerifier ||
                                  context.credentials.uid() == target.file.record.uid());
}

// By a delegation that is recalled a client opens what it has open already: whatever the mode has
// become.
pb::FsError CheckAccess(const OperationContext& context, const pb::Open& request,
                        const Target& target) {
  if (IsCreator(context, target)) return pb::FS_OK;
  const bool claims = request.has_delegation() && context.environment.rules >= kRulesDelegations;
  if (!claims) return CheckPermission(context, request, target.file);
  Delegation delegation;
  const pb::FsError error = FindDelegation(context, request.delegation(), &delegation);
  if (error != pb::FS_OK) return error;
  if (!SameFile(delegation.record.file(), target.file.Ref())) return pb::FS_BAD_STATEID;
  return Disturbs(request) ? CheckPermission(context, request, target.file) : pb::FS_OK;
}

// Older rules took an owner's own denial for another's when he truncated.
bool KnowsOwnDenial(const OperationContext& context) {
  return context.environment.rules >= kRulesOwnDenials;
}

// All that may stand between the caller and a file it has not just made.
pb::FsError CheckExisting(OperationContext& context, const pb::Open& request, Target* target) {
  if (IsStaleOrphan(context, target->file, OrphanUse::kOpen)) return pb::FS_STALE;
  pb::FsError error = RequireRegular(target->file);
  if (error != pb::FS_OK) return error;
  error = CheckAccess(context, request, *target);
  if (error != pb::FS_OK) return error;
  const pb::FileRef file = target->file.Ref();
  // Who truncates writes, whatever the open is for.
  const bool writes = Truncates(request) && KnowsOwnDenial(context);
  error = CheckShares(context, file, request.share_access() | (writes ? kShareWrite : 0),
                      request.share_deny(), request.owner().owner());
  if (error != pb::FS_OK || target->file.view != nullptr) return error;
  // An unlinked file may have gone just now, with the lapsed client that had it open.
  error = LoadFile(context.txn, file, &target->file);
  if (error != pb::FS_OK || !Disturbs(request)) return error;
  return YieldDelegations(context, &target->file);
}

pb::FsError Truncate(OperationContext& context, Target* target) {
  if (!KnowsOwnDenial(context) && FindDenial(context, target->file.Ref(), kShareWrite)) {
    return pb::FS_SHARE_DENIED;
  }
  pb::FsError error = TruncateFile(context, 0, &target->file);
  if (error == pb::FS_OK) StoreInode(context.txn, &target->file);
  return error;
}

void AddShares(const pb::Open& request, pb::StateRecord* record) {
  record->set_share_access(record->share_access() | request.share_access());
  record->set_share_deny(record->share_deny() | request.share_deny());
  record->set_access_history(record->access_history() | 1u << request.share_access());
  record->set_deny_history(record->deny_history() | 1u << request.share_deny());
  record->set_seqid(NextSeqid(record->seqid()));
  record->clear_opened_in();
}

// What the caller must keep for the open's access to last (metadata/state/access_check.h). A file's
// owner needs nothing, since the owner could change the mode.
pb::OpenGrounds GroundsOf(const pb::Credentials& who, const pb::Open& request,
                          const pb::InodeRecord& file) {
  pb::OpenGrounds grounds;
  grounds.set_as_superuser(IsSuperuser(who));
  if (const std::optional<uint32_t> gid = JudgeOpen(who, request, file).as_member_of) {
    grounds.set_as_member_of(*gid);
    grounds.set_opened_by(who.uid());
  }
  return grounds;
}

void NoteGrounds(const OperationContext& context, const pb::Open& request, const Target& target,
                 pb::StateRecord* open) {
  if (context.environment.rules < kRulesRevokedRights) return;
  AddGrounds(GroundsOf(context.credentials, request, target.file.record), open);
  if (OwnerOrSuperuser(context.credentials, target.file.record)) return;
  // Linux cannot give a delegation back if its claim is refused.
  if (request.has_delegation() && CheckPermission(context, request, target.file) != pb::FS_OK) {
    open->set_unchecked(true);
  }
}

// One open per owner and file: opening again adds to it (9.10). Nobody has opened a file that was
// created just now.
pb::FsError OpenState(OperationContext& context, const pb::Open& request, const Target& target,
                      HeldState* open) {
  const std::string& owner = request.owner().owner();
  const pb::FileRef file = target.file.Ref();
  std::optional<HeldState> known;
  if (!target.created) {
    known = FindByOwner(context.txn, pb::StateRecord::OPEN, context.client_id, owner, file);
  }
  if (known.has_value()) {
    *open = *std::move(known);
    // The retry of an OPEN that a front-end has answered, whose slot has no result.
    const uint64_t opened_in = open->record.opened_in();
    if (opened_in != 0 && opened_in == DigestOfSlot(*context.segment)) return pb::FS_OK;
    *open->record.mutable_file() = file;  // a transfer may have given its number to another file
    // If the new seqid were lost, the client could no longer close the open that its locks stand
    // on.
    StepEnvironment* const step = context.environment.step;
    if (step != nullptr && open->record.lock_states() > 0) step->needs_log = true;
    AddShares(request, &open->record);
    NoteGrounds(context, request, target, &open->record);
    UpdateState(context.txn, *open);
    return pb::FS_OK;
  }
  open->record.set_kind(pb::StateRecord::OPEN);
  open->record.set_client_id(context.client_id);
  open->record.set_owner(owner);
  *open->record.mutable_file() = file;
  AddShares(request, &open->record);
  NoteGrounds(context, request, target, &open->record);
  request.reclaim() ? ReclaimOrphan(context, target.file) : ReopenOrphan(context, target.file);
  return InsertState(context, open);
}

// ---- reclaims: metadata/state/doubts.h

// Of an open that has no row. A front-end has made it, or the client itself under a delegation.
// Leaves those permissions in the target that allow it.
bool MayReclaimUnknown(const OperationContext& context, const pb::Open& request, Target* target) {
  if (!target->file.IsRegular() || Disturbs(request)) return false;
  if (request.has_delegation() || CheckPermission(context, request, target->file) == pb::FS_OK)
    return true;
  for (const auto& former : FormerPermissions(context, target->file.Ref())) {
    target->file.record.set_mode(former.mode());
    target->file.record.set_uid(former.uid());
    target->file.record.set_gid(former.gid());
    acl::CopyAccessAcl(former, &target->file.record);
    if (CheckPermission(context, request, target->file) == pb::FS_OK) return true;
  }
  return false;
}

// An open that has a row needs no check. Linux reclaims each of its share modes by itself, and
// expects seqids that begin again at 1. `round` tells this reclaim from earlier ones.
pb::FsError ReclaimOpen(OperationContext& context, const pb::Open& request, uint32_t round,
                        Target* target, HeldState* open) {
  const std::optional<HeldState> known =
      FindByOwner(context.txn, pb::StateRecord::OPEN, context.client_id, request.owner().owner(),
                  target->file.Ref());
  if (known.has_value() && (request.share_access() & ~known->record.share_access()) == 0 &&
      (request.share_deny() & ~known->record.share_deny()) == 0) {
    *open = *known;
    AddShares(request, &open->record);
  } else {
    if (!MayReclaimUnknown(context, request, target)) return pb::FS_RECLAIM_BAD;
    const pb::FsError error = OpenState(context, request, *target, open);
    if (error != pb::FS_OK) return error;
  }
  if (open->record.reclaimed_in() != round) open->record.set_seqid(1);
  open->record.set_reclaimed_in(round);
  UpdateState(context.txn, *open);
  return pb::FS_OK;
}

// A delegation has to come back with the open: Linux would otherwise keep its locks to itself.
pb::FsError Reclaim(OperationContext& context, pb::Open request, pb::OpenResult* answer) {
  const std::optional<pb::ClientRecord> client = FindClient(context.txn, context.client_id);
  if (!client.has_value() || !IsInDoubt(context, *client) || !client->doubt().is_reclaiming())
    return pb::FS_NO_GRACE;
  Target target;
  pb::FsError error = LoadCurrent(context, &target.file);
  if (error != pb::FS_OK) return error;
  auto delegation = FindHeldDelegation(context.txn, context.client_id, target.file.Ref());
  if (delegation.has_value())
    *request.mutable_delegation() = MakeDelegationStateid(kOnlyShardTag, delegation->id);
  HeldState open;
  error = ReclaimOpen(context, request, client->sequence_id(), &target, &open);
  if (error != pb::FS_OK) return error;
  if (delegation.has_value() && request.reclaims_delegation()) {
    delegation->record.set_reclaimed_in(client->sequence_id());
    context.txn.PutRecord(keys::Delegation(delegation->id), delegation->record);
    *answer->mutable_delegation() = request.delegation();
    answer->set_is_recalled(delegation->record.recall_until_ms() != 0);
  }
  *answer->mutable_stateid() = StateidOf(open);
  *context.registers.mutable_current_stateid() = answer->stateid();
  return pb::FS_OK;
}

// Tells the front-end whether to claim the client, or to ask it to reclaim.
void DescribeClient(const OperationContext& context, pb::OpenResult* answer) {
  if (context.environment.rules < kRulesLocalOpens || context.counts_owners) return;
  const std::optional<pb::ClientRecord> client = FindClient(context.txn, context.client_id);
  if (!client.has_value()) return;
  answer->set_is_in_doubt(IsInDoubt(context, *client));
  answer->set_may_be_claimed(KnowsHowToReclaim(context, *client) && !answer->is_in_doubt());
}

}  // namespace

pb::FsError CheckOpenForReading(OperationContext& context, const pb::CheckOpen& check,
                                pb::OpenResult* answer) {
  pb::Open request;
  request.set_share_access(kShareRead);
  request.set_name(check.name());
  Target target;
  pb::FsError error = check.claim() == pb::Open::NULL_NAME ? FindOrCreate(context, request, &target)
                                                           : LoadCurrent(context, &target.file);
  if (error == pb::FS_OK) error = RequireRegular(target.file);
  if (error == pb::FS_OK) error = CheckPermission(context, request, target.file);
  if (error != pb::FS_OK) return error;
  if (FindDenial(context, target.file.Ref(), kShareRead)) return pb::FS_SHARE_DENIED;
  *answer->mutable_change() = target.change;
  *answer->mutable_grounds() = GroundsOf(context.credentials, request, target.file.record);
  SetCurrent(context, target.file.Ref());
  return pb::FS_OK;
}

pb::FsError OpenOp::Apply(OperationContext& context, const Request& request,
                          pb::OperationResult* result) {
  pb::FsError error = CheckRequest(context, request);
  if (error != pb::FS_OK) return error;
  if (request.reclaim()) return Reclaim(context, request, result->mutable_open());
  Target target;
  error = request.claim() == pb::Open::NULL_NAME ? FindOrCreate(context, request, &target)
                                                 : LoadCurrent(context, &target.file);
  if (error != pb::FS_OK) return error;
  if (!target.created) {
    error = CheckExisting(context, request, &target);
    if (error == pb::FS_OK && Truncates(request)) error = Truncate(context, &target);
    if (error != pb::FS_OK) return error;
  }
  HeldState open;
  error = OpenState(context, request, target, &open);
  if (error != pb::FS_OK) return error;
  pb::OpenResult* answer = result->mutable_open();
  DescribeClient(context, answer);
  if (!answer->is_in_doubt()) OfferDelegation(context, request, &target.file, answer);
  *answer->mutable_stateid() = StateidOf(open);
  *answer->mutable_change() = target.change;
  answer->set_created(target.created || target.own_exclusive);
  answer->set_attributes_applied(answer->created());
  answer->set_serves_lock_polls(context.environment.rules >= kRulesLockNotices);
  *context.registers.mutable_current() = target.file.Ref();
  *context.registers.mutable_current_stateid() = answer->stateid();
  return pb::FS_OK;
}

}  // namespace openefs::metadata
