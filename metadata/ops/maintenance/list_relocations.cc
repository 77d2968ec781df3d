#include "metadata/ops/maintenance/list_relocations.h"

#include <string>

#include "metadata/contract/plan_bytes.h"
#include "metadata/ops/maintenance/work_share.h"
#include "metadata/schema/blobs.h"
#include "metadata/schema/invariants.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/relocation.h"
#include "metadata/schema/wasteful_runs.h"
#include "metadata/state/budget.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {
namespace {

// Of one list. The job holds all its bytes in memory.
constexpr int kMaxRelocations = 64;

// Returns the bytes to read.
uint64_t ListRelocation(const OperationContext& context, absl::string_view queue_key,
                        pb::MergesResult::Merge* item) {
  KeyReader key(queue_key.substr(kKeyPrefixBytes));
  const FileSystemId fs = key.U64();
  const BlobId id = key.Blob();
  const pb::BlobRecord blob = LoadBlobRecord(context.txn, id);
  if (IsRelocatable(blob)) {
    *item = PlanRelocation(context.txn, fs, id, context.environment.WallMs());
    const bool moves = item->storage_class() != static_cast<uint32_t>(id.storage_class());
    if (moves || IsWasteful(BytesOf(item->plan()), id, blob.blob_length()))
      return blob.blob_length();
  }
  item->Clear();
  item->set_key(std::string(queue_key));
  item->set_triggers(blob.triggers());
  item->set_offset(UINT64_MAX);
  return 0;
}

}  // namespace

pb::FsError ListRelocationsOp::Apply(OperationContext& context, const Request& request,
                                     pb::OperationResult* result) {
  std::string begin = keys::Prefix(keys::kClusterWide, KeyTag::kRelocationQueue);
  if (request.after().size() > kKeyPrefixBytes)
    begin += request.after().substr(kKeyPrefixBytes) + '\0';
  pb::MergesResult& list = *result->mutable_merges();
  const WorkShare share(request.share());
  list.set_divided(share.divided());
  uint64_t bytes = 0;
  for (auto it = ScanServed(context, KeyTag::kRelocationQueue, begin); it->Valid(); it->Next()) {
    const BlobId id = KeyReader(it->Key().substr(kKeyPrefixBytes + sizeof(FileSystemId))).Blob();
    const bool is_due = share.Has(id) && DecodeU64(it->Value()) <= context.environment.WallMs();
    if (is_due) {
      pb::MergesResult::Merge* item = list.add_merges();
      item->set_key(std::string(it->Key()));  // without a plan or an offset it stays queued
      RunIsolated(context.txn, [&] { bytes += ListRelocation(context, it->Key(), item); });
    }
    if (MustPause(context) || bytes >= share.max_bytes() || list.merges_size() >= kMaxRelocations) {
      if (!is_due) list.add_merges()->set_key(std::string(it->Key()));
      break;
    }
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
