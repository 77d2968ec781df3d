// Which front-ends are running, without the cost of having them report their clients.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"
#include "proto/efs.pb.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

// Empty and not complete if the system group does not answer.
pb::FrontEndsResult ListRunningFrontEnds(const std::shared_ptr<StopSignal>& signal,
                                         metadata::MetadataClient& client);

bool HasFrontEndFor(const pb::FrontEndsResult& list, const std::string& zone);
// Whether a front-end of another zone takes over the mount targets of `zone` when it has none.
bool HasStandbyFor(const pb::FrontEndsResult& list, const std::string& zone);

// A sentence, if the range is not routed and outside the networks of all the front-ends that would
// take its addresses. Otherwise empty.
std::string WhyRangeIsUnreachable(const pb::FrontEndsResult& list,
                                  const pb::EfsNetwork::Subnet& subnet);

// The addresses of mount targets that other machines have.
std::set<std::string> ConflictingAddresses(const pb::FrontEndsResult& list);

}  // namespace openefs::control
