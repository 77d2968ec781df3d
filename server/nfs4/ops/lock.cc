// LOCK: a byte-range lock (RFC 8881 18.10).
#include "server/nfs4/lock_notifier.h"
#include "server/nfs4/operation_table.h"
#include "server/nfs4/ops/lock_denied.h"
#include "server/nfs4/synchronous_operation.h"

namespace openefs::nfs4 {
namespace {

class Lock final : public SynchronousOperation {
 public:
  static constexpr OperationInfo kInfo = {OP_LOCK, "LOCK", OperationKind::kMetadata, true,
                                          kLockDeniedBytes};
  static std::unique_ptr<Operation> Decode(xdr::Reader& reader);

  const OperationInfo& info() const override { return kInfo; }
  void FinishError(CompoundContext& context, nfsstat4 status, const pb::OperationResult& result,
                   xdr::Writer& reply) override;
  void Plan(CompoundContext& context, pb::Operation* operation) override;
  bool MayAwaitCallback() const override { return blocks_; }

 protected:
  nfsstat4 Encode(CompoundContext& context, const pb::OperationResult& result,
                  xdr::Writer& reply) override;

 private:
  void AwaitRelease(const CompoundContext& context) const;

  bool blocks_ = false;  // READW_LT or WRITEW_LT
  uint32_t seqid_ = 0;
  uint32_t lock_seqid_ = 0;  // with a new owner: of that one
  pb::Lock lock_;
};

std::unique_ptr<Operation> Lock::Decode(xdr::Reader& reader) {
  auto operation = std::make_unique<Lock>();
  pb::Lock& lock = operation->lock_;
  lock.set_exclusive(DecodeExclusiveLock(reader, &operation->blocks_));
  lock.set_reclaim(reader.Bool());
  lock.mutable_range()->set_offset(reader.U64());
  lock.mutable_range()->set_length(reader.U64());
  lock.set_new_owner(reader.Bool());
  if (lock.new_owner()) {
    operation->seqid_ = reader.U32();
    DecodeStateid(reader, lock.mutable_open_stateid());
    operation->lock_seqid_ = reader.U32();
    DecodeStateOwner(reader, lock.mutable_owner());
  } else {
    DecodeStateid(reader, lock.mutable_lock_stateid());
    operation->seqid_ = reader.U32();
  }
  return operation;
}

void Lock::Plan(CompoundContext& context, pb::Operation* operation) {
  SetSequence(context, seqid_, operation, lock_seqid_);
  pb::Lock* lock = operation->mutable_lock();
  *lock = lock_;
  if (lock_.new_owner()) SetClient(context, lock->mutable_owner());
}

nfsstat4 Lock::Encode(CompoundContext&, const pb::OperationResult& result, xdr::Writer& reply) {
  EncodeStateid(result.stateid(), reply);
  return NFS4_OK;
}

void Lock::FinishError(CompoundContext& context, nfsstat4 status, const pb::OperationResult& result,
                       xdr::Writer& reply) {
  if (status != NFS4ERR_DENIED) return;
  EncodeLockDenied(context, result.conflict(), reply);
  if (blocks_) AwaitRelease(context);
}

// The run has ended at this operation, so the registers have its file.
void Lock::AwaitRelease(const CompoundContext& context) const {
  LockNotifier* const notifier = context.services->lock_notifier();
  if (notifier == nullptr || context.session == nullptr) return;
  const pb::FileRef& file = context.registers.current();
  const FileHandleCodec::Bytes handle =
      context.services->handles().Encode(file, context.exported->handle_realm);
  LockWaiter waiter{.session = context.session,
                    .request = {},
                    .handle = std::string(handle.data(), handle.size()),
                    .wire_client_id = context.exported->ClientIdToWire(context.client_id)};
  *waiter.request.mutable_file() = file;
  waiter.request.set_client_id(context.client_id);
  *waiter.request.mutable_lock() = lock_;
  notifier->Add(std::move(waiter));
}

}  // namespace

OPENEFS_NFS_OPERATION(Lock);

}  // namespace openefs::nfs4
