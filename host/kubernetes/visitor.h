// Speaks to a release's pods from outside the cluster, by the authority of its root key.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/calls/security.h"
#include "common/crypto/sealing_key.h"
#include "control/cluster/nodes/quorum.h"
#include "host/kubernetes/cluster_record.h"
#include "proto/metadata.pb.h"

namespace openefs {

// A control node without an id. `directory` holds its certificate while it is in use.
absl::StatusOr<calls::SecurityPtr> MakeVisitor(const tls::Credential& authority,
                                               const ClusterRecord& record, const std::string& zone,
                                               const std::string& directory);

// Asks the pod's metadata node.
absl::StatusOr<pb::MetadataNodeStatus> AskPod(const std::string& pod,
                                              const calls::SecurityPtr& visitor);

// Those that answer, for a job that has the root key and a /tmp of its own.
absl::StatusOr<control::MetadataAnswers> AskRunningPods(const ClusterRecord& record,
                                                        const SealingKey& root_key);

}  // namespace openefs
