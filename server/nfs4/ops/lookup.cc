// LOOKUP (RFC 8881 18.13).
#include "server/nfs4/arguments.h"
#include "server/nfs4/operation_table.h"
#include "server/nfs4/synchronous_operation.h"

namespace openefs::nfs4 {
namespace {

class Lookup final : public SynchronousOperation {
 public:
  static constexpr OperationInfo kInfo = {OP_LOOKUP, "LOOKUP", OperationKind::kMetadata, false, 0};
  static std::unique_ptr<Operation> Decode(xdr::Reader& reader);

  const OperationInfo& info() const override { return kInfo; }
  void Plan(CompoundContext&, pb::Operation* operation) override {
    operation->mutable_lookup()->set_name(name_.bytes);
  }

 private:
  Name name_;
};

std::unique_ptr<Operation> Lookup::Decode(xdr::Reader& reader) {
  auto operation = std::make_unique<Lookup>();
  operation->name_ = DecodeName(reader);
  operation->argument_status_ = operation->name_.status;
  return operation;
}

}  // namespace

OPENEFS_NFS_OPERATION(Lookup);

}  // namespace openefs::nfs4
