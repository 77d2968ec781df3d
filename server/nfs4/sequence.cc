#include "server/nfs4/sequence.h"

#include "server/nfs4/operation_table.h"
#include "server/nfs4/services.h"
#include "server/nfs4/synchronous_operation.h"

namespace openefs::nfs4 {
namespace {

constexpr int64_t kComplainMs = 10'000;

class Sequence final : public SynchronousOperation {
 public:
  static constexpr OperationInfo kInfo = {OP_SEQUENCE, "SEQUENCE", OperationKind::kLocal, false,
                                          NFS4_SESSIONID_SIZE + 5 * 4};

  static std::unique_ptr<Operation> Decode(xdr::Reader& reader) {
    auto operation = std::make_unique<Sequence>();
    SequenceArguments& arguments = operation->arguments;
    arguments.session_id = reader.FixedOpaque(NFS4_SESSIONID_SIZE);
    arguments.sequence_id = reader.U32();
    arguments.slot = reader.U32();
    arguments.highest_slot = reader.U32();
    arguments.cache_this = reader.Bool();
    return operation;
  }

  const OperationInfo& info() const override { return kInfo; }

  SequenceArguments arguments;

 protected:
  // The driver never runs the first operation this way, so it stands somewhere else.
  nfsstat4 Check(CompoundContext&) override { return NFS4ERR_SEQUENCE_POS; }

  nfsstat4 Encode(CompoundContext&, const pb::OperationResult&, xdr::Writer&) override {
    return NFS4ERR_SEQUENCE_POS;
  }
};

// Who holds delegations and cannot be called here binds its connection again, or makes another
// session. That takes a moment, so it is told once in a while. Where it comes through several
// front-ends, another one may call it: then it is told only when something is missing here.
uint32_t CallbackFlags(Session* session, int64_t now_ms) {
  const bool is_called_here = session->has_delegations.load(std::memory_order_relaxed) &&
                              !session->shared.load(std::memory_order_relaxed);
  const bool needs_path = is_called_here || session->misses_path.load(std::memory_order_relaxed);
  if (!needs_path || session->back->up()) return 0;
  int64_t told_ms = session->complained_ms.load(std::memory_order_relaxed);
  const bool is_due = told_ms == 0 || now_ms - told_ms >= kComplainMs;
  if (!is_due || !session->complained_ms.compare_exchange_strong(told_ms, now_ms)) return 0;
  session->misses_path.store(false, std::memory_order_relaxed);
  return session->back->lost() ? SEQ4_STATUS_BACKCHANNEL_FAULT : SEQ4_STATUS_CB_PATH_DOWN_SESSION;
}

uint32_t StatusFlags(const CompoundContext& context) {
  Session* const session = context.session.get();
  const bool revoked = session->has_revoked.load(std::memory_order_relaxed);
  return (revoked ? uint32_t{SEQ4_STATUS_RECALLABLE_STATE_REVOKED} : 0) |
         (context.is_in_doubt ? uint32_t{SEQ4_STATUS_RESTART_RECLAIM_NEEDED} : 0) |
         CallbackFlags(session, context.services->clock().MonotonicMs());
}

}  // namespace

const SequenceArguments& SequenceArgumentsOf(const Operation& operation) {
  return static_cast<const Sequence&>(operation).arguments;
}

void EncodeSequenceResult(const SequenceArguments& arguments, const CompoundContext& context,
                          xdr::Writer& reply) {
  const Session* const session = context.session.get();
  reply.U32(OP_SEQUENCE);
  reply.U32(NFS4_OK);
  reply.FixedOpaque(arguments.session_id);
  reply.U32(arguments.sequence_id);
  reply.U32(arguments.slot);
  reply.U32(session->slots - 1);  // sr_highest_slotid
  reply.U32(session->slots - 1);  // sr_target_highest_slotid
  reply.U32(StatusFlags(context));
}

OPENEFS_NFS_OPERATION(Sequence);

}  // namespace openefs::nfs4
