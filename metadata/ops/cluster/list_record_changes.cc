#include "metadata/ops/cluster/list_record_changes.h"

#include "metadata/schema/keys.h"
#include "metadata/state/record_table.h"

namespace openefs::metadata {
namespace {

constexpr int kMaxListed = 1'000;

}  // namespace

pb::FsError ListRecordChangesOp::Apply(OperationContext& context, const Request& request,
                                       pb::OperationResult* result) {
  const uint64_t newest = NewestRevision(context.txn);
  pb::RecordChangesResult* changes = result->mutable_record_changes();
  changes->set_revision(newest);
  const bool forgotten =
      newest > kRememberedChanges && request.since() < newest - kRememberedChanges;
  if (request.since() > newest || forgotten) {
    changes->set_unknown(true);
    return pb::FS_OK;
  }
  auto it = context.txn.Scan(keys::RecordChange(request.since() + 1),
                             PrefixEnd(keys::Prefix(keys::kClusterWide, KeyTag::kRecordChange)));
  for (; it->Valid(); it->Next()) {
    KeyReader key(it->Key());
    key.SkipPrefix();
    changes->add_keys(std::string(it->Value()));
    if (changes->keys_size() < kMaxListed) continue;
    changes->set_revision(key.U64());
    break;
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
