// REMOVEXATTR (RFC 8276 8.4.4).
#include "server/nfs4/arguments.h"
#include "server/nfs4/operation_table.h"
#include "server/nfs4/ops/minor_two_arguments.h"
#include "server/nfs4/synchronous_operation.h"

namespace openefs::nfs4 {
namespace {

class RemoveXattr final : public SynchronousOperation {
 public:
  static constexpr OperationInfo kInfo = {OP_REMOVEXATTR, "REMOVEXATTR", OperationKind::kMetadata,
                                          true, kChangeInfoBytes};

  static std::unique_ptr<Operation> Decode(xdr::Reader& reader) {
    auto operation = std::make_unique<RemoveXattr>();
    operation->request_.set_name(DecodeXattrName(reader));
    return operation;
  }

  const OperationInfo& info() const override { return kInfo; }
  bool ChangesFiles() const override { return true; }

  void Plan(CompoundContext&, pb::Operation* planned) override {
    *planned->mutable_remove_xattr() = request_;
  }

 protected:
  nfsstat4 Encode(CompoundContext& context, const pb::OperationResult& result,
                  xdr::Writer& reply) override {
    EncodeChangeInfo(context, result.change(), reply);
    return NFS4_OK;
  }

 private:
  pb::RemoveXattr request_;
};

}  // namespace

OPENEFS_NFS_OPERATION(RemoveXattr);

}  // namespace openefs::nfs4
