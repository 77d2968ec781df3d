#include "metadata/ops/cluster/raise_rules.h"

#include <algorithm>

#include "metadata/schema/keys.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

pb::FsError RaiseRulesOp::Apply(OperationContext& context, const Request& request,
                                pb::OperationResult* /*result*/) {
  ApplyEnvironment& environment = context.environment;
  if (request.version() <= std::max(environment.rules, environment.raised_rules)) return pb::FS_OK;
  environment.raised_rules = request.version();
  pb::RulesRecord record;
  (void)context.txn.GetRecord(keys::Rules(), &record);
  record.set_version(request.version());
  context.txn.PutRecord(keys::Rules(), record);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
