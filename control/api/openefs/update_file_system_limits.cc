#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/rates.h"
#include "proto/efs_keys.h"

namespace openefs::control::api {
namespace {

pb::Throughput::Limits LimitsOf(const std::string& name) {
  if (name == "default") return pb::Throughput::CLUSTER_DEFAULT;
  return name == "on" ? pb::Throughput::ENFORCED : pb::Throughput::NOT_ENFORCED;
}

}  // namespace

// These settings divide the cluster between accounts, so only administrators change them. OwnerId
// names the account of a file system that is not their own.
ApiResult UpdateFileSystemLimits(const efs::Call& call) {
  if (auto refused = RefuseOthers(call.caller, "set the limits of file systems")) return *refused;
  const efs::Input& input = call.input;
  const std::string id = efs::IdOf(call, input.Text("FileSystemId"));
  const std::string owner = input.Has("OwnerId") ? input.Text("OwnerId") : call.caller.account;
  auto file_system = call.records.Find<pb::EfsFileSystem>(efs_keys::FileSystem(owner, id));
  if (!file_system) return efs::FileSystemNotFound(id);
  if (!efs::IsAvailable(call, *file_system)) return efs::NotAvailable(*file_system);
  pb::Throughput* throughput = file_system->mutable_throughput();
  if (input.Has("Limits")) throughput->set_limits(LimitsOf(input.Text("Limits")));
  if (auto error = SetRates(input, throughput->mutable_rates())) return *error;
  efs::Store(call, *file_system);
  return efs::Reply(200, DescribeRates(throughput->rates()));
}

}  // namespace openefs::control::api
