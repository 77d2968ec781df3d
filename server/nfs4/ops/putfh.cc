// PUTFH (RFC 8881 18.19).
#include "server/nfs4/export.h"
#include "server/nfs4/file_handle.h"
#include "server/nfs4/operation_table.h"
#include "server/nfs4/services.h"
#include "server/nfs4/synchronous_operation.h"

namespace openefs::nfs4 {
namespace {

class PutFh final : public SynchronousOperation {
 public:
  static constexpr OperationInfo kInfo = {OP_PUTFH, "PUTFH", OperationKind::kMetadata, false, 0};
  static std::unique_ptr<Operation> Decode(xdr::Reader& reader);

  const OperationInfo& info() const override { return kInfo; }
  void Plan(CompoundContext& context, pb::Operation* operation) override {
    context.put_inode = file_.inode();
    *operation->mutable_put_file()->mutable_file() = file_;
  }

 protected:
  nfsstat4 Check(CompoundContext& context) override;

 private:
  std::string handle_;
  pb::FileRef file_;
};

std::unique_ptr<Operation> PutFh::Decode(xdr::Reader& reader) {
  auto operation = std::make_unique<PutFh>();
  operation->handle_ = reader.Opaque(NFS4_FHSIZE);
  return operation;
}

// Handles are good on every front-end; here only those of what is exported. To this client the
// others are files that are not there any more (RFC 8881 15.1.2).
nfsstat4 PutFh::Check(CompoundContext& context) {
  const Export& exported = *context.exported;
  if (!exported.may_mount) return NFS4ERR_ACCESS;
  if (exported.data_status != NFS4_OK) return exported.data_status;
  const nfsstat4 status =
      context.services->handles().Decode(handle_, exported.handle_realm, &file_);
  if (status != NFS4_OK) return status;
  return WholeFileSystem(file_.fs_id()) == exported.fs_id() ? NFS4_OK : NFS4ERR_STALE;
}

}  // namespace

OPENEFS_NFS_OPERATION(PutFh);

}  // namespace openefs::nfs4
