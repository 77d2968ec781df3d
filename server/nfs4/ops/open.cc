// OPEN (RFC 8881 18.16): all create modes, by name and by file handle. Delegations are for reading.
#include "absl/hash/hash.h"
#include "common/metrics/metrics.h"
#include "server/nfs4/arguments.h"
#include "server/nfs4/attributes.h"
#include "server/nfs4/find_session.h"
#include "server/nfs4/operation_table.h"
#include "server/nfs4/ops/attribute_source.h"
#include "server/nfs4/services.h"
#include "server/nfs4/session_table.h"
#include "server/nfs4/synchronous_operation.h"

namespace openefs::nfs4 {
namespace {

// RFC 8881 18.16.1: what may stand in share_access beside the access itself.
constexpr uint32_t kWantWhenBits = 0x30000;  // WANT_SIGNAL_DELEG_WHEN_..., WANT_PUSH_DELEG_WHEN_...
constexpr uint32_t kWantBits = OPEN4_SHARE_ACCESS_WANT_DELEG_MASK | kWantWhenBits;
constexpr uint32_t kWantReadDelegation = 0x0100;
constexpr uint32_t kWantAnyDelegation = 0x0300;
constexpr uint32_t kWantNoDelegation = 0x0400;
constexpr uint32_t kWantCancel = 0x0500;

constexpr int64_t kAskAgainMs = 1'000;

// why_no_delegation4
constexpr uint32_t kNotWanted = 0;
constexpr uint32_t kContention = 1;
constexpr uint32_t kNotSupportedForFileType = 3;
constexpr uint32_t kCancelled = 7;

// Linux sleeps for 30 s between attempts at a lock if it expects a notice, so one is promised only
// to a client that can be called. The answer holds until the file is closed.
bool PromisesLockNotices(const CompoundContext& context) {
  if (context.session == nullptr || context.services->lock_notifier() == nullptr) return false;
  if (!context.session->back->awaits_bind()) return context.session->back->up();
  AskForPathOnce(*context.session);
  return true;
}

// Byte-range locks are POSIX's, and an unlinked file stays as long as it is open, which NFSv4.0 has
// no word for.
uint32_t ResultFlags(const CompoundContext& context, const pb::OpenResult& result) {
  uint32_t flags = OPEN4_RESULT_LOCKTYPE_POSIX;
  if (result.confirm()) flags |= OPEN4_RESULT_CONFIRM;
  if (context.minor_version != 0) flags |= OPEN4_RESULT_PRESERVE_UNLINKED;
  if (PromisesLockNotices(context)) flags |= OPEN4_RESULT_MAY_NOTIFY_LOCK;
  return flags;
}

metrics::Counter& ReclaimedOpens() {
  static metrics::Counter& counter = metrics::GetCounter(
      "openefs_nfs_reclaimed_opens_total", "Opens that clients reclaimed after a front-end failed");
  return counter;
}

// Stands for a client and a file, which is `inode` itself or has `name` in it.
uint64_t OpenedBy(const CompoundContext& context, InodeId inode, absl::string_view name) {
  return absl::HashOf(context.client_id, inode, name);
}

// open_read_delegation4 in its union, with an empty `who`.
constexpr uint32_t kDelegationBytes = 4 + kStateidBytes + 4 + 4 * 4;

class Open final : public SynchronousOperation {
 public:
  static constexpr OperationInfo kInfo = {
      OP_OPEN, "OPEN", OperationKind::kMetadata, true,
      kStateidBytes + kChangeInfoBytes + 4 + kAttributeMaskBytes + kDelegationBytes};
  static std::unique_ptr<Operation> Decode(xdr::Reader& reader);

  const OperationInfo& info() const override { return kInfo; }
  bool ChangesFiles() const override {
    if (open_.reclaim()) return false;  // it gets no access that the client does not have
    return open_.create_mode() != pb::Open::NO_CREATE ||
           (open_.share_access() & OPEN4_SHARE_ACCESS_WRITE) != 0;
  }
  void Plan(CompoundContext& context, pb::Operation* operation) override;

 protected:
  nfsstat4 Check(CompoundContext& context) override;
  nfsstat4 Encode(CompoundContext& context, const pb::OperationResult& result,
                  xdr::Writer& reply) override;

 private:
  nfsstat4 DecodeShare(xdr::Reader& reader);
  void DecodeHow(xdr::Reader& reader);
  void DecodeCreateHow(xdr::Reader& reader);
  nfsstat4 DecodeClaim(xdr::Reader& reader);
  nfsstat4 DecodeNameClaim(xdr::Reader& reader);
  AttributeMask AttributesSet(const pb::OpenResult& result) const;
  bool AsksForDelegation(CompoundContext& context);
  void EncodeDelegation(CompoundContext& context, const pb::OpenResult& result,
                        xdr::Writer& reply) const;
  void NoteRefusal(CompoundContext& context) const;
  void EncodeNoDelegation(xdr::Writer& reply) const;

  pb::Open open_;
  AttributesToSet attributes_;
  uint32_t seqid_ = 0;
  uint32_t want_ = 0;
  uint32_t create_mode_ = UNCHECKED4;  // as on the wire
  uint32_t claim_ = CLAIM_NULL;        // as on the wire
  bool asks_ = false;                  // for a delegation
  uint64_t opened_ = 0;                // stands for the client and the file (RepeatedOpens)
};

std::unique_ptr<Operation> Open::Decode(xdr::Reader& reader) {
  auto operation = std::make_unique<Open>();
  operation->seqid_ = reader.U32();
  const nfsstat4 share = operation->DecodeShare(reader);
  DecodeStateOwner(reader, operation->open_.mutable_owner());
  operation->DecodeHow(reader);
  const nfsstat4 claim = operation->DecodeClaim(reader);
  operation->argument_status_ = FirstError({share, claim});
  return operation;
}

nfsstat4 Open::DecodeShare(xdr::Reader& reader) {
  const uint32_t access = reader.U32();
  want_ = access & kWantBits;
  open_.set_share_access(access & ~kWantBits);
  open_.set_share_deny(reader.U32());
  return IsShareAccess(open_.share_access()) && IsShareDeny(open_.share_deny()) ? NFS4_OK
                                                                                : NFS4ERR_INVAL;
}

void Open::DecodeHow(xdr::Reader& reader) {
  const uint32_t how = reader.U32();
  if (how == OPEN4_CREATE) return DecodeCreateHow(reader);
  if (how != OPEN4_NOCREATE) reader.Fail();
}

void Open::DecodeCreateHow(xdr::Reader& reader) {
  create_mode_ = reader.U32();
  switch (create_mode_) {
    case UNCHECKED4:
      open_.set_create_mode(pb::Open::UNCHECKED);
      break;
    case GUARDED4:
      open_.set_create_mode(pb::Open::GUARDED);
      break;
    case EXCLUSIVE4:  // of 4.0, allowed in 4.1: no attributes
      open_.set_create_mode(pb::Open::EXCLUSIVE);
      open_.set_verifier(reader.U64());
      return;
    case EXCLUSIVE4_1:
      open_.set_create_mode(pb::Open::EXCLUSIVE);
      open_.set_verifier(reader.U64());
      break;
    default:
      reader.Fail();
      return;
  }
  attributes_ = DecodeAttributesToSet(reader);
  *open_.mutable_attributes() = attributes_.change;
}

nfsstat4 Open::DecodeClaim(xdr::Reader& reader) {
  claim_ = reader.U32();
  switch (claim_) {
    case CLAIM_NULL:
      return DecodeNameClaim(reader);
    case CLAIM_FH:
      open_.set_claim(pb::Open::CURRENT_FILE);
      return open_.create_mode() == pb::Open::NO_CREATE ? NFS4_OK : NFS4ERR_INVAL;
    case CLAIM_PREVIOUS:
      open_.set_claim(pb::Open::CURRENT_FILE);
      open_.set_reclaim(true);
      open_.set_reclaims_delegation(reader.U32() == OPEN_DELEGATE_READ);
      return NFS4_OK;
    case CLAIM_DELEGATE_CUR:
      DecodeStateid(reader, open_.mutable_delegation());
      return DecodeNameClaim(reader);
    case CLAIM_DELEG_CUR_FH:
      DecodeStateid(reader, open_.mutable_delegation());
      open_.set_claim(pb::Open::CURRENT_FILE);
      return open_.create_mode() == pb::Open::NO_CREATE ? NFS4_OK : NFS4ERR_INVAL;
    case CLAIM_DELEGATE_PREV:
      DecodeName(reader);
      return NFS4ERR_RECLAIM_BAD;
    case CLAIM_DELEG_PREV_FH:
      return NFS4ERR_RECLAIM_BAD;
    default:
      reader.Fail();
      return NFS4_OK;
  }
}

nfsstat4 Open::DecodeNameClaim(xdr::Reader& reader) {
  Name name = DecodeName(reader);
  open_.set_claim(pb::Open::NULL_NAME);
  open_.set_name(std::move(name.bytes));
  return name.status;
}

nfsstat4 Open::Check(CompoundContext& context) {
  if (context.minor_version == 0) {
    // RFC 7530 16.16: what came with 4.1, and a claim that nobody serves.
    if (create_mode_ == EXCLUSIVE4_1 || claim_ > CLAIM_DELEGATE_PREV) return NFS4ERR_BADXDR;
    if (claim_ == CLAIM_DELEGATE_PREV) return NFS4ERR_NOTSUPP;
    if (claim_ == CLAIM_DELEGATE_CUR) return NFS4ERR_BAD_STATEID;  // nobody has one
    if (want_ != 0) return NFS4ERR_INVAL;
  }
  // RFC 8881 18.16.3: state outlives front-ends and leaders, so only a client in doubt has a grace
  // period.
  const bool lacks_grace = open_.reclaim() && !context.is_in_doubt;
  return FirstError({argument_status_, lacks_grace ? NFS4ERR_NO_GRACE : NFS4_OK,
                     attributes_.StatusIn(AcceptedIn(context))});
}

void Open::Plan(CompoundContext& context, pb::Operation* operation) {
  SetSequence(context, seqid_, operation);
  pb::Open* open = operation->mutable_open();
  *open = open_;
  SetClient(context, open->mutable_owner());
  asks_ = AsksForDelegation(context);
  if (!asks_) return;
  open->set_delegate_for_ms(static_cast<uint32_t>(context.services->lease_ms()));
  open->set_wants_delegation((want_ & OPEN4_SHARE_ACCESS_WANT_DELEG_MASK) != 0);
}

// A client that can be called back may have a delegation if it asks for one, or opens the file
// again and again.
bool Open::AsksForDelegation(CompoundContext& context) {
  const uint32_t wanted = want_ & OPEN4_SHARE_ACCESS_WANT_DELEG_MASK;
  const bool only_reads = open_.share_access() == OPEN4_SHARE_ACCESS_READ &&
                          open_.share_deny() == OPEN4_SHARE_DENY_NONE && !open_.has_delegation() &&
                          !open_.reclaim();
  if (context.session == nullptr || !only_reads || !context.services->read_delegations()) {
    return false;
  }
  if (IsSharded(context.exported->fs_id())) return false;
  const bool may_be_called = context.session->back->up();
  if (wanted != 0 && !may_be_called) return false;
  if (wanted == kWantReadDelegation || wanted == kWantAnyDelegation) return true;
  if (wanted != 0) return false;
  opened_ = OpenedBy(context, context.put_inode, open_.name());
  const bool is_repeated = context.services->repeated_opens().Note(opened_);
  if (!may_be_called) {
    // Its connection may be another one since it made the session. It is asked once.
    if (is_repeated) AskForPathOnce(*context.session);
    return false;
  }
  return is_repeated && context.services->clock().MonotonicMs() >= context.session->ask_again_ms;
}

// Opening a file that was there sets nothing but its size, to zero (RFC 8881 18.16.3); an exclusive
// create that is tried again finds its own file, which has them all.
AttributeMask Open::AttributesSet(const pb::OpenResult& result) const {
  if (result.created()) return attributes_.mask;
  AttributeMask set;
  const pb::AttributeChange& wanted = open_.attributes();
  if (wanted.has_size() && wanted.size() == 0) set.Add(FATTR4_SIZE);
  return set;
}

nfsstat4 Open::Encode(CompoundContext& context, const pb::OperationResult& result,
                      xdr::Writer& reply) {
  // Linux opens a file by its name once, and by its handle from then on.
  if (opened_ != 0 && open_.claim() == pb::Open::NULL_NAME) {
    (void)context.services->repeated_opens().Note(
        OpenedBy(context, context.registers.current().inode(), ""));
  }
  if (result.open().is_in_doubt()) context.session->may_be_in_doubt = true;
  if (open_.reclaim()) ReclaimedOpens().Add();
  EncodeStateid(result.open().stateid(), reply);
  EncodeChangeInfo(context, result.open().change(), reply);
  reply.U32(ResultFlags(context, result.open()));
  EncodeAttributeMask(AttributesSet(result.open()), reply);
  if (result.open().has_delegation()) {
    EncodeDelegation(context, result.open(), reply);
  } else {
    if (opened_ != 0 && asks_) NoteRefusal(context);
    EncodeNoDelegation(reply);
  }
  return NFS4_OK;
}

void Open::NoteRefusal(CompoundContext& context) const {
  context.services->repeated_opens().Refused(opened_);
  context.session->ask_again_ms = context.services->clock().MonotonicMs() + kAskAgainMs;
}

void Open::EncodeDelegation(CompoundContext& context, const pb::OpenResult& result,
                            xdr::Writer& reply) const {
  if (context.session != nullptr) {
    context.has_delegated = true;
    context.session->granted.NoteGrant(*context.exported, context.session->has_delegations);
    context.services->sessions().NoteGrant(context.session);
    context.session->asked_for_path = false;
  }
  reply.U32(OPEN_DELEGATE_READ);
  EncodeStateid(result.delegation(), reply);
  reply.Bool(result.is_recalled());
  // nfsace4 permissions: nobody may open the file without asking ACCESS first.
  reply.U32(0);      // ACE4_ACCESS_ALLOWED_ACE_TYPE
  reply.U32(0);      // flags
  reply.U32(0);      // access mask
  reply.Opaque("");  // who
}

// RFC 8881 18.16.3: who said what they want is told why they do not get it.
void Open::EncodeNoDelegation(xdr::Writer& reply) const {
  const uint32_t wanted = want_ & OPEN4_SHARE_ACCESS_WANT_DELEG_MASK;
  if (wanted == 0) {
    reply.U32(OPEN_DELEGATE_NONE);
    return;
  }
  reply.U32(OPEN_DELEGATE_NONE_EXT);
  if (asks_) {
    reply.U32(kContention);
    reply.Bool(false);  // ond_server_will_push_deleg
    return;
  }
  reply.U32(wanted == kWantNoDelegation ? kNotWanted
            : wanted == kWantCancel     ? kCancelled
                                        : kNotSupportedForFileType);
}

}  // namespace

OPENEFS_NFS_OPERATION(Open);

}  // namespace openefs::nfs4
