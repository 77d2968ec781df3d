#include "metadata/ops/metering/list_months.h"

#include "metadata/schema/keys.h"

namespace openefs::metadata {

pb::FsError ListMonthsOp::Apply(OperationContext& context, const Request& request,
                                pb::OperationResult* result) {
  constexpr int kMostMonths = 1'000;
  pb::MonthsResult* list = result->mutable_months();
  auto it = context.txn.Scan(keys::MeterMonth(request.after_month(), request.after_fs_id()) + '\0',
                             PrefixEnd(keys::Prefix(keys::kClusterWide, KeyTag::kMeterMonth)));
  for (; it->Valid() && list->months_size() < kMostMonths; it->Next()) {
    if (!ParseRecord(it->Value(), list->add_months())) CorruptRecord(it->Key());
  }
  list->set_more(it->Valid());
  return pb::FS_OK;
}

}  // namespace openefs::metadata
