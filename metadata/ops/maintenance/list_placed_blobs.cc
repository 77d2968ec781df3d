#include "metadata/ops/maintenance/list_placed_blobs.h"

#include <algorithm>
#include <limits>

#include "metadata/ops/maintenance/background.h"
#include "metadata/schema/blobs.h"
#include "metadata/schema/keys.h"
#include "metadata/state/residence.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

pb::FsError ListPlacedBlobsOp::Apply(OperationContext& context, const Request& request,
                                     pb::OperationResult* result) {
  if (request.placement_group() > std::numeric_limits<uint16_t>::max()) return pb::FS_INVAL;
  const auto group = static_cast<uint16_t>(request.placement_group());
  const BlobId first = BlobId::Make(group, 0, 0);
  const uint16_t last_group = request.and_later_groups() ? UINT16_MAX : group;
  const BlobId last{BlobId::Make(last_group, ~uint64_t{0}, 0).high, ~uint64_t{0}};
  const BlobId after = FromProto(request.after());
  const std::string begin = after < first ? keys::Blob(first) : PrefixEnd(keys::Blob(after));
  auto it = context.txn.Scan(begin, std::max(begin, PrefixEnd(keys::Blob(last))));
  pb::PlacedBlobsResult* list = result->mutable_placed_blobs();
  for (; it->Valid() && list->blobs_size() < BatchLimit(request.limit()); it->Next()) {
    pb::BlobRecord record;
    if (!ParseRecord(it->Value(), &record)) CorruptRecord(it->Key());
    KeyReader key(it->Key());
    key.SkipPrefix();
    pb::PlacedBlobsResult::Blob* blob = list->add_blobs();
    *blob->mutable_id() = ToProto(key.Blob());
    if (record.references() > 0) blob->set_length(record.blob_length());
    if (record.references() > 0 && record.fs_id() != 0) {
      blob->set_elsewhere(!IsWhole(FindResidence(context.txn, record.fs_id()).state()));
    }
  }
  list->set_end(!it->Valid());
  pb::RulesRecord rules;
  if (IsBucketGroup(group) && context.txn.GetRecord(keys::Rules(), &rules))
    list->set_recovered_index(rules.recovered_index());
  return pb::FS_OK;
}

}  // namespace openefs::metadata
