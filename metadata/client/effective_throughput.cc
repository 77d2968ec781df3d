#include "metadata/client/effective_throughput.h"

#include <algorithm>

namespace openefs::metadata {

pb::Throughput EffectiveThroughput(const pb::EfsFileSystem& file_system, uint64_t revision,
                                   const Record& settings) {
  pb::Throughput effective = file_system.throughput();
  effective.set_one_zone(!file_system.zone().empty());
  effective.set_max_io(file_system.shards() != 0);
  effective.set_revision(std::max(revision, settings.revision));
  pb::EfsSettings cluster;
  if (!cluster.ParseFromString(settings.value)) cluster.Clear();
  const bool wanted = effective.limits() == pb::Throughput::CLUSTER_DEFAULT
                          ? cluster.throughput_limits()
                          : effective.limits() == pb::Throughput::ENFORCED;
  const bool enforced = wanted && !cluster.no_mode_limits();
  effective.set_limits(enforced ? pb::Throughput::ENFORCED : pb::Throughput::NOT_ENFORCED);
  return effective;
}

}  // namespace openefs::metadata
