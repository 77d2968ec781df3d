#include "control/api/efs/throughput.h"

#include "absl/strings/str_cat.h"
#include "control/api/efs/errors.h"

namespace openefs::control::efs {
namespace {

constexpr char kAmount[] = "ProvisionedThroughputInMibps";
// The quota of EFS in its largest regions.
constexpr double kMaxProvisionedMibps = 3'414;
constexpr double kMaxOneZoneMibps = 1'024;

pb::Throughput::Mode ModeOf(const std::string& name) {
  if (name == "provisioned") return pb::Throughput::PROVISIONED;
  return name == "elastic" ? pb::Throughput::ELASTIC : pb::Throughput::BURSTING;
}

std::optional<ApiError> CheckAmount(const pb::Throughput& throughput, bool one_zone) {
  const bool is_provisioned = throughput.mode() == pb::Throughput::PROVISIONED;
  if (is_provisioned != (throughput.provisioned_mibps() > 0)) {
    return BadRequest(absl::StrCat(kAmount, is_provisioned ? " is required" : " is allowed only",
                                   " with ThroughputMode provisioned."));
  }
  const double most = one_zone ? kMaxOneZoneMibps : kMaxProvisionedMibps;
  if (throughput.provisioned_mibps() <= most) return std::nullopt;
  return ApiError{
      400, "ThroughputLimitExceeded", absl::StrCat(kAmount, " must be at most ", most, "."), {}};
}

}  // namespace

const char* ModeName(pb::Throughput::Mode mode) {
  if (mode == pb::Throughput::PROVISIONED) return "provisioned";
  return mode == pb::Throughput::ELASTIC ? "elastic" : "bursting";
}

std::optional<ApiError> SetThroughput(const Input& input, pb::EfsFileSystem* file_system) {
  pb::Throughput* const throughput = file_system->mutable_throughput();
  if (!input.Has("ThroughputMode") && !input.Has(kAmount)) return std::nullopt;
  if (throughput->limits() == pb::Throughput::CLUSTER_DEFAULT) {
    throughput->set_limits(pb::Throughput::ENFORCED);
  }
  if (input.Has("ThroughputMode")) throughput->set_mode(ModeOf(input.Text("ThroughputMode")));
  if (throughput->mode() != pb::Throughput::PROVISIONED) throughput->clear_provisioned_mibps();
  if (input.Has(kAmount)) throughput->set_provisioned_mibps(input.Real(kAmount));
  if (throughput->mode() == pb::Throughput::ELASTIC && file_system->shards() != 0) {
    return BadRequest("ThroughputMode elastic is not supported with PerformanceMode maxIO.");
  }
  return CheckAmount(*throughput, !file_system->zone().empty());
}

}  // namespace openefs::control::efs
