#include "metadata/ops/cluster/read_records.h"

#include <algorithm>
#include <utility>

#include "metadata/schema/keys.h"
#include "metadata/state/record_table.h"

namespace openefs::metadata {
namespace {

// A page ends behind the record that passes this.
constexpr size_t kPageBytes = 512u << 10;

void Add(absl::string_view key, pb::RevisedRecord row, pb::RecordsResult* page) {
  pb::RecordsResult::Record* record = page->add_records();
  record->set_key(std::string(key));
  record->set_revision(row.revision());
  record->set_value(std::move(*row.mutable_value()));
}

void List(const Transaction& txn, const pb::ReadRecords& request, pb::RecordsResult* page) {
  const std::string begin = std::max(request.prefix(), request.after());
  const int limit = static_cast<int>(std::clamp(request.limit(), 1u, kMaxListedRecords));
  size_t bytes = 0;
  auto it = txn.Scan(keys::Record(begin), PrefixEnd(keys::Record(request.prefix())));
  for (; it->Valid(); it->Next()) {
    KeyReader key(it->Key());
    key.SkipPrefix();
    if (!request.after().empty() && key.Rest() <= request.after()) continue;
    if (page->records_size() == limit || bytes >= kPageBytes) return;
    pb::RevisedRecord row;
    if (!ParseRecord(it->Value(), &row)) CorruptRecord(it->Key());
    bytes += row.value().size();
    Add(key.Rest(), std::move(row), page);
  }
  page->set_end(true);
}

}  // namespace

pb::FsError ReadRecordsOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  if (request.keys_size() > static_cast<int>(kMaxListedRecords)) return pb::FS_INVAL;
  pb::RecordsResult* page = result->mutable_records();
  page->set_revision(NewestRevision(context.txn));
  if (request.keys().empty()) {
    List(context.txn, request, page);
    return pb::FS_OK;
  }
  for (const std::string& key : request.keys()) {
    if (auto row = FindRecordOf(context.txn, key)) Add(key, *std::move(row), page);
  }
  page->set_end(true);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
