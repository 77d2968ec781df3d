#include "server/nfs4/legacy_mounts.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "server/nfs4/put_root.h"
#include "server/nfs4/services.h"

namespace openefs::nfs4 {
namespace {

// Stands in for an operation on the way to "/fs-ID". None of those has a result beyond its status.
class PutLegacyRoot final : public PutRoot {
 public:
  explicit PutLegacyRoot(const OperationInfo& replaced) : info_(replaced) {}
  const OperationInfo& info() const override { return info_; }

 private:
  const OperationInfo info_;
};

bool PutsFileHandle(const DecodedOperation& operation) {
  const uint32_t opcode = operation.opcode;
  return operation.status == NFS4_OK &&
         (opcode == OP_PUTFH || opcode == OP_PUTROOTFH || opcode == OP_PUTPUBFH);
}

}  // namespace

void LegacyMounts::Route(DecodedCompound* compound, CompoundContext* context) {
  if (!context->exported->has_legacy_paths) return;
  const auto end = compound->operations.end();
  const auto put = std::find_if(compound->operations.begin(), end, PutsFileHandle);
  if (put == end) return;
  if (put->opcode == OP_PUTFH) {
    const FileHandleCodec& handles = context->services->handles();
    const std::string_view handle = put->operation->Target();
    pb::FileRef file;
    const bool is_alias = handles.Decode(handle, kWholeFileSystem, &file) != NFS4_OK;
    if (is_alias && handles.Decode(handle, kRootAliasRealm, &file) != NFS4_OK) return;
    if (is_alias || WholeFileSystem(file.fs_id()) != context->exported->fs_id()) {
      (void)Enter(WholeFileSystem(file.fs_id()), context);  // or else PUTFH refuses the handle
      return;
    }
    if (file.inode() != kRootInode || file.snapshot() != 0) return;
  }
  const auto lookup = std::next(put);
  if (lookup == end || lookup->opcode != OP_LOOKUP || lookup->status != NFS4_OK) return;
  const FileSystemId named = exports_->ResolveLegacyPath(lookup->operation->Target());
  if (named == 0 || !Enter(named, context)) return;
  put->operation = std::make_unique<PutLegacyRoot>(put->operation->info());
  lookup->operation = std::make_unique<PutLegacyRoot>(lookup->operation->info());
}

bool LegacyMounts::Enter(FileSystemId file_system, CompoundContext* context) {
  std::shared_ptr<const Export> exported = Find(file_system);
  if (exported == nullptr) return false;
  std::optional<traffic::Connection>& traffic = entries_[file_system].traffic;
  context->exported = std::move(exported);
  context->traffic = traffic.has_value() ? &*traffic : nullptr;
  context->exported_now = [this, file_system] { return Find(file_system); };
  return true;
}

std::shared_ptr<const Export> LegacyMounts::Find(FileSystemId file_system) {
  const uint64_t version = exports_->version();
  const auto known = entries_.find(file_system);
  if (known != entries_.end() && known->second.version == version) return known->second.exported;
  const std::shared_ptr<const Export> parent = exports_->Find(*arrival_);
  if (parent == nullptr || !parent->has_legacy_paths) return nullptr;
  std::shared_ptr<const Export> latest = exports_->FindLegacyPath(*arrival_, *parent, file_system);
  if (latest == nullptr) return nullptr;
  Entry& entry = entries_[file_system];
  if (entry.exported == nullptr || entry.exported->reason != latest->reason) {
    log_->Decided(*arrival_, *latest);
  }
  entry.version = version;
  entry.exported = latest;
  if (!latest->may_mount) return latest;
  if (!entry.traffic.has_value()) {
    entry.traffic.emplace(flows_->Join(latest->flow), latest->flow, arrival_->peer, connection_);
    on_mount_(file_system);
  }
  entry.traffic->flow().Update(latest->flow);
  return latest;
}

void LegacyMounts::End() {
  for (auto& each : entries_) {
    std::optional<traffic::Connection>& traffic = each.second.traffic;
    if (traffic.has_value()) traffic->End();
  }
}

bool LegacyMounts::CrowdsWaiters() const {
  return std::ranges::any_of(entries_, [](const auto& each) {
    return each.second.traffic.has_value() && each.second.traffic->flow().HasParkedMuch();
  });
}

}  // namespace openefs::nfs4
