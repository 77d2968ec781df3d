#include "metadata/ops/metering/record_io.h"

#include "metadata/state/residence.h"

namespace openefs::metadata {

pb::FsError RecordIoOp::Apply(OperationContext& context, const Request& request,
                              pb::OperationResult*) {
  if (request.reports_size() > kMaxIoReports) return pb::FS_INVAL;
  for (const pb::RecordIo::Report& report : request.reports()) {
    if (!Serves(context, report.fs_id())) continue;
    AddToMeter(context.txn, request, report, context.environment.WallMs(),
               context.environment.rules);
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
