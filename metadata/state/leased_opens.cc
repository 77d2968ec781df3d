#include "metadata/state/leased_opens.h"

#include "metadata/contract/named_states.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/access_check.h"
#include "metadata/state/client_table.h"
#include "metadata/state/doubts.h"
#include "metadata/state/inode.h"
#include "metadata/state/limits.h"
#include "metadata/state/orphans.h"
#include "metadata/state/share.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {
namespace {

InodeSet FilesWithLostOpens(const OperationContext& context, FileSystemId fs, uint64_t block) {
  pb::LostOpensRecord lost;
  const bool is_recent = context.txn.GetRecord(keys::LostOpens(fs, block), &lost) &&
                         context.environment.WallMs() < lost.until_ms();
  return is_recent ? DecodeInodeSet(lost.inodes()) : InodeSet();
}

bool AcceptsLostOpens(const OperationContext& context) {
  const uint32_t rules = context.environment.rules;
  return rules >= kRulesInodeLeases && rules < kRulesNoLeasedOpens;
}

}  // namespace

bool MayBeClaimed(const OperationContext& context, uint64_t client_id) {
  if (AcceptsLostOpens(context)) return context.txn.Contains(keys::Client(client_id));
  if (context.environment.rules < kRulesLocalOpens) return false;
  const std::optional<pb::ClientRecord> client = FindClient(context.txn, client_id);
  return client.has_value() && client->fs_id() == context.fs_id &&
         MayBeAskedToReclaim(context, *client);
}

void RegisterOpen(OperationContext& context, const pb::LeasedOpen& open) {
  Transaction& txn = context.txn;
  const uint64_t client = open.client_id();
  Inode file;
  if (!txn.Contains(keys::Client(client)) || txn.Contains(keys::State(open.state()))) return;
  if (LoadFile(txn, open.file(), &file) != pb::FS_OK || !file.IsRegular()) return;
  pb::ClientUsageRecord usage;
  (void)txn.GetRecord(keys::ClientUsage(client), &usage);  // none yet: all zero
  if (usage.states() >= kMaxStatesPerClient) return;
  usage.set_states(usage.states() + 1);
  txn.PutRecord(keys::ClientUsage(client), usage);
  // The front-end has seen the owner close it, but that CLOSE was lost with a leader.
  const std::optional<HeldState> stale =
      FindByOwner(txn, pb::StateRecord::OPEN, client, open.owner(), file.Ref());
  const bool may_replace =
      stale.has_value() && stale->record.lock_states() == 0 &&
      (!AcceptsLostOpens(context) ||
       (stale->record.share_access() == kShareRead && stale->record.share_deny() == 0));
  const bool replaces = may_replace && RemoveOpen(context, *stale, OpenEnd::kLost);
  HeldState state{.id = open.state(), .record = {}};
  state.record.set_kind(pb::StateRecord::OPEN);
  state.record.set_seqid(open.seqid());
  state.record.set_client_id(client);
  state.record.set_owner(stale.has_value() && !replaces ? EncodeU64(open.state()) : open.owner());
  *state.record.mutable_file() = file.Ref();
  state.record.set_share_access(kShareRead);
  state.record.set_access_history(1u << kShareRead);
  state.record.set_deny_history(1);
  state.record.set_opened_in(open.opened_in());
  AddGrounds(open.grounds(), &state.record);
  AdoptState(txn, state);
}

void NoteLostOpens(OperationContext& context, FileSystemId fs, const LeaseHolder& holder) {
  if (holder.record().clients().empty() || !AcceptsLostOpens(context)) return;
  for (const uint64_t block : holder.record().blocks()) {
    pb::LostOpensRecord lost;
    lost.set_inodes(EncodeInodeSet(FilesWithLostOpens(context, fs, block) | holder.Held(block)));
    lost.set_until_ms(context.environment.WallMs() + kKeepOrphansMs);
    context.txn.PutRecord(keys::LostOpens(fs, block), lost);
  }
}

bool MayHaveLostOpens(const OperationContext& context, const pb::FileRef& file) {
  if (!AcceptsLostOpens(context) || IsSharded(file.fs_id())) return false;
  return file.snapshot() == 0 &&
         FilesWithLostOpens(context, file.fs_id(),
                            BlockOf(file.inode()))[PlaceInBlock(file.inode())];
}

bool ForgetLostOpens(OperationContext& context, FileSystemId fs) {
  constexpr size_t kRowsPerEntry = 1'024;
  if (context.environment.rules < kRulesInodeLeases) return true;
  const auto rows = KeysUnder(context.txn, keys::Prefix(fs, KeyTag::kLostOpens), kRowsPerEntry);
  for (const std::string& row : rows) context.txn.Delete(row);
  return rows.size() < kRowsPerEntry;
}

uint64_t UnknownLeasedOpen(const OperationContext& context, const pb::Stateid& stateid) {
  if (context.environment.rules < kRulesInodeLeases || context.counts_owners) return 0;
  const bool is_current = ParseStateid(stateid).kind == StateidClass::kCurrent;
  const uint64_t open = OpenNamedBy(is_current ? context.registers.current_stateid() : stateid);
  return IsLeasedState(open) && !context.txn.Contains(keys::State(open)) ? open : 0;
}

Claimant ClaimantOf(const OperationContext& context) {
  const std::optional<pb::LeaseClaimRecord> claim = FindClaim(context.txn, context.client_id);
  if (!claim.has_value()) return Claimant::kNobody;
  return claim->number() == context.segment->claim() ? Claimant::kSender : Claimant::kOther;
}

}  // namespace openefs::metadata
