// LINK: one more name for the saved file, in the current directory (RFC 8881 18.9).
#include "server/nfs4/arguments.h"
#include "server/nfs4/operation_table.h"
#include "server/nfs4/synchronous_operation.h"

namespace openefs::nfs4 {
namespace {

class Link final : public SynchronousOperation {
 public:
  static constexpr OperationInfo kInfo = {OP_LINK, "LINK", OperationKind::kMetadata, true,
                                          kChangeInfoBytes};
  static std::unique_ptr<Operation> Decode(xdr::Reader& reader);

  const OperationInfo& info() const override { return kInfo; }
  bool ChangesFiles() const override { return true; }
  void Plan(CompoundContext& context, pb::Operation* operation) override;

 protected:
  nfsstat4 Encode(CompoundContext& context, const pb::OperationResult& result,
                  xdr::Writer& reply) override;

 private:
  Name name_;
};

std::unique_ptr<Operation> Link::Decode(xdr::Reader& reader) {
  auto operation = std::make_unique<Link>();
  operation->name_ = DecodeName(reader);
  operation->argument_status_ = operation->name_.status;
  return operation;
}

void Link::Plan(CompoundContext&, pb::Operation* operation) {
  operation->mutable_link()->set_new_name(name_.bytes);
}

nfsstat4 Link::Encode(CompoundContext& context, const pb::OperationResult& result,
                      xdr::Writer& reply) {
  EncodeChangeInfo(context, result.change(), reply);
  return NFS4_OK;
}

}  // namespace

OPENEFS_NFS_OPERATION(Link);

}  // namespace openefs::nfs4
