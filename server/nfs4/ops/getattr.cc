// GETATTR (RFC 8881 18.7).
#include "common/acl/aces.h"
#include "server/nfs4/operation_table.h"
#include "server/nfs4/ops/attribute_source.h"
#include "server/nfs4/synchronous_operation.h"

namespace openefs::nfs4 {
namespace {

class GetAttr final : public SynchronousOperation {
 public:
  static constexpr OperationInfo kInfo = {OP_GETATTR, "GETATTR", OperationKind::kMetadata, false,
                                          kMaxAttributesBytes};
  static std::unique_ptr<Operation> Decode(xdr::Reader& reader);

  const OperationInfo& info() const override { return kInfo; }
  uint32_t ReplyBytes() const override {
    return kMaxAttributesBytes + (wanted_.Has(FATTR4_ACL) ? acl::kMaxAcesBytes : 0);
  }
  void Plan(CompoundContext& context, pb::Operation* operation) override;

 protected:
  nfsstat4 Encode(CompoundContext& context, const pb::OperationResult& result,
                  xdr::Writer& reply) override;

 private:
  AttributeMask wanted_;
};

std::unique_ptr<Operation> GetAttr::Decode(xdr::Reader& reader) {
  auto operation = std::make_unique<GetAttr>();
  operation->wanted_ = DecodeAttributeMask(reader);
  // RFC 8881 5.5: reading an attribute that can only be set.
  if (operation->wanted_.Intersects(SetOnlyAttributes())) {
    operation->argument_status_ = NFS4ERR_INVAL;
  }
  return operation;
}

void GetAttr::Plan(CompoundContext& context, pb::Operation* operation) {
  wanted_ = wanted_ & SupportedIn(context);
  PlanGetAttr(wanted_, operation->mutable_get_attr());
}

nfsstat4 GetAttr::Encode(CompoundContext& context, const pb::OperationResult& result,
                         xdr::Writer& reply) {
  EncodeAttributes(SourceOf(context, result.attributes()), wanted_, reply);
  return NFS4_OK;
}

}  // namespace

OPENEFS_NFS_OPERATION(GetAttr);

}  // namespace openefs::nfs4
