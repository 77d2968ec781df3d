// Tells whether a range of a file still has the bytes that a background job has copied.
#pragma once

#include <string>

#include "common/crypto/sha256.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// Blobs never change and inline data is part of the plan, so equal digests mean equal bytes. A CRC
// would not do: pages that end in their own CRC all have the same one.
inline std::string DigestOfPlan(const pb::ReadPlanResult& plan) {
  return Sha256Hex(plan.SerializeAsString());
}

}  // namespace openefs::metadata
