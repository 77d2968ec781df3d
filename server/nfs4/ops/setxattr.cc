// SETXATTR (RFC 8276 8.4.2).
#include "server/nfs4/arguments.h"
#include "server/nfs4/operation_table.h"
#include "server/nfs4/ops/minor_two_arguments.h"
#include "server/nfs4/synchronous_operation.h"

namespace openefs::nfs4 {
namespace {

class SetXattr final : public SynchronousOperation {
 public:
  static constexpr OperationInfo kInfo = {OP_SETXATTR, "SETXATTR", OperationKind::kMetadata, true,
                                          kChangeInfoBytes};

  static std::unique_ptr<Operation> Decode(xdr::Reader& reader) {
    auto operation = std::make_unique<SetXattr>();
    if (const uint32_t option = reader.U32(); option <= SETXATTR4_REPLACE) {
      operation->request_.set_mode(static_cast<pb::SetXattr::Mode>(option));
    } else {
      operation->argument_status_ = NFS4ERR_INVAL;
    }
    operation->request_.set_name(DecodeXattrName(reader));
    operation->request_.set_value(DecodeXattrValue(reader));
    return operation;
  }

  const OperationInfo& info() const override { return kInfo; }
  bool ChangesFiles() const override { return true; }

  void Plan(CompoundContext&, pb::Operation* planned) override {
    *planned->mutable_set_xattr() = request_;
  }

 protected:
  nfsstat4 Encode(CompoundContext& context, const pb::OperationResult& result,
                  xdr::Writer& reply) override {
    EncodeChangeInfo(context, result.change(), reply);
    return NFS4_OK;
  }

 private:
  pb::SetXattr request_;
};

}  // namespace

OPENEFS_NFS_OPERATION(SetXattr);

}  // namespace openefs::nfs4
