#include "metadata/client/effective_throughput.h"

#include <algorithm>

namespace openefs::metadata {

pb::Throughput EffectiveThroughput(const pb::EfsFileSystem& file_system, uint64_t revision,
                                   const Record& settings) {
  pb::Throughput effective = file_system.throughput();
  effective.set_one_zone(!file_system.zone().empty());
  effective.set_max_io(file_system.shards() != 0);
  effective.set_revision(std::max(revision, settings.revision));
  if (effective.limits() != pb::Throughput::CLUSTER_DEFAULT) return effective;
  pb::EfsSettings cluster;
  const bool enforced = cluster.ParseFromString(settings.value) && cluster.throughput_limits();
  effective.set_limits(enforced ? pb::Throughput::ENFORCED : pb::Throughput::NOT_ENFORCED);
  return effective;
}

}  // namespace openefs::metadata
