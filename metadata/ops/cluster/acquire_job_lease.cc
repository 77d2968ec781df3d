#include "metadata/ops/cluster/acquire_job_lease.h"

#include "metadata/contract/features.h"
#include "metadata/schema/keys.h"
#include "proto/records.pb.h"

namespace openefs::metadata {
namespace {

constexpr size_t kMaxJobBytes = 128;
constexpr size_t kMaxHolderBytes = 256;
constexpr uint32_t kMaxLeaseMs = 10 * 60 * 1000;  // a holder that died stops a job no longer

}  // namespace

pb::FsError AcquireJobLeaseOp::Apply(OperationContext& context, const Request& request,
                                     pb::OperationResult* result) {
  if (request.job().empty() || request.job().size() > kMaxJobBytes || request.holder().empty() ||
      request.holder().size() > kMaxHolderBytes || request.lease_ms() > kMaxLeaseMs) {
    return pb::FS_INVAL;
  }
  // An older build would leave placed groups out of fences, or miss the blobs of a migration.
  // In any cluster it would misread the lists of shared data.
  if (!FindsFileSystems(request.known_rules(), context.environment.rules) &&
      (context.environment.rules >= kRulesKeptSharing ||
       context.txn.Contains(keys::MetadataGroup(kFirstNamespaceGroup + 1)))) {
    return pb::FS_NOTSUPP;
  }
  const uint64_t now_ms = static_cast<uint64_t>(context.environment.wall_time_ns) / 1'000'000;
  pb::JobLeaseRecord lease;
  const bool held = context.txn.GetRecord(keys::JobLease(request.job()), &lease) &&
                    now_ms < lease.expires_ms() && lease.holder() != request.holder();
  result->mutable_job_lease()->set_acquired(!held);
  if (held) return pb::FS_OK;
  lease.set_holder(request.holder());
  lease.set_expires_ms(now_ms + request.lease_ms());
  context.txn.PutRecord(keys::JobLease(request.job()), lease);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
