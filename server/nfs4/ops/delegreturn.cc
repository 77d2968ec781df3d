// DELEGRETURN (RFC 8881 18.6): the client gives a delegation back.
#include "server/nfs4/arguments.h"
#include "server/nfs4/operation_table.h"
#include "server/nfs4/synchronous_operation.h"

namespace openefs::nfs4 {
namespace {

class DelegReturn final : public SynchronousOperation {
 public:
  static constexpr OperationInfo kInfo = {OP_DELEGRETURN, "DELEGRETURN", OperationKind::kMetadata,
                                          true, 0};

  static std::unique_ptr<Operation> Decode(xdr::Reader& reader) {
    auto operation = std::make_unique<DelegReturn>();
    DecodeStateid(reader, &operation->stateid_);
    return operation;
  }

  const OperationInfo& info() const override { return kInfo; }

  void Plan(CompoundContext& context, pb::Operation* planned) override {
    // Linux has skipped its opens under the delegation, and will reclaim them by it.
    if (context.is_in_doubt) return (void)planned->mutable_get_file();
    *planned->mutable_deleg_return()->mutable_stateid() = stateid_;
  }

 private:
  pb::Stateid stateid_;
};

}  // namespace

OPENEFS_NFS_OPERATION(DelegReturn);

}  // namespace openefs::nfs4
