// Which segments go to another process as unary calls.
#pragma once

#include "proto/metadata.pb.h"

namespace openefs::metadata {

// Whether it only does what a person, the API or an event in the cluster sets off. What NFS clients
// cause, and what heartbeats, watches and jobs send all the time, is load and goes over the stream.
bool IsRare(const pb::SegmentRequest& request);

}  // namespace openefs::metadata
