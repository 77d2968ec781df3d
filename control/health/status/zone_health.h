// Whether each zone serves, by the NFS probes of its front-ends (server/probe/nfs_probe.h).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

// Ordered from best to worst, and a metric exports the numbers. kUnknown is not exported.
enum class ZoneState { kUnknown = -1, kServing, kSlow, kFull, kStalled, kFailing };
const char* ZoneStateName(ZoneState state);

struct ZoneHealth {
  ZoneState state = ZoneState::kUnknown;
  std::string detail = "not probed";
  bool is_overdue = false;  // a probe is late, and has not ended
  std::string host = {};    // of the front-end
};

ZoneHealth JudgeProbe(const pb::FrontEnd& front_end);
// The zones that have front-ends. Each has the state of its worst one, and is not serving while one
// is unknown.
std::map<std::string, ZoneHealth> JudgeZones(const pb::FrontEndsResult& list);

struct ProbePolicy {
  enum Mode { kNever, kInBackground, kAwait };
  Mode mode = kAwait;
  uint64_t max_age_ms = 10'000;  // a probe that passed so recently is not repeated
};

// Asks the front-ends in `list` for the probes that are due. With kAwait it waits some seconds for
// their results, and updates the reports in `list`.
void RefreshProbes(const ProbePolicy& policy, const std::shared_ptr<StopSignal>& signal,
                   metadata::MetadataClient& client, pb::FrontEndsResult& list);

}  // namespace openefs::control
