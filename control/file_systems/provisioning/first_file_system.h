// A new cluster says how many hosts it waits for: one, or three and more. When these are there it
// gets placement groups and its first file system, by a background job.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/clock.h"
#include "common/crypto/root_key.h"
#include "common/random.h"
#include "metadata/client/metadata_client.h"
#include "metadata/client/record_store.h"
#include "metadata/secrets/key_service.h"
#include "proto/cluster.pb.h"

namespace openefs::control {

// Fewer hosts, or hosts of fewer zones, could lose data by a single fault.
inline constexpr uint32_t kFewestHosts = 3;

// From now on the cluster waits for that many hosts with data nodes: one, or else in three zones at
// least. Nothing changes if it has a file system, or waits already and `hosts` is not 1.
absl::Status AwaitHosts(metadata::RecordStore& records, uint32_t hosts);

// How many it waits for; 0: for none, as it has begun or was set up otherwise (Bootstrap).
absl::StatusOr<uint32_t> AwaitedHosts(metadata::RecordStore& records);

// What data nodes of the map are missing for that, for people: "" none.
std::string MissingHosts(const pb::ClusterMap& map, uint32_t awaited);

// Where the first file system gets its data key.
struct KeySource {
  const SealingKey* root_key = nullptr;         // null: it is not encrypted
  metadata::KeyService* outside_kms = nullptr;  // null: from the cluster's own KMS
};

// Makes both. May be done twice.
absl::StatusOr<pb::FileSystem> BeginFileSystems(
    metadata::MetadataClient& client, const pb::ClusterState& state, const KeySource& keys,
    const Clock& clock, RandomSource& random,
    const std::shared_ptr<StopSignal>& signal = std::make_shared<StopSignal>(),
    bool any_source_port = false);

}  // namespace openefs::control
