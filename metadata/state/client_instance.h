// A client instance is one boot of one host (RFC 8881 2.4). Unlike its client id, the instance
// stays the same when the host loses its session or its lease and registers again.
#pragma once

#include <cstdint>

#include "common/crc64.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// A digest of the client's owner id and boot verifier. It is stored, so the formula is fixed.
inline uint64_t InstanceOf(const pb::ClientRecord& client) {
  if (client.instance() != 0) return client.instance();
  return Crc64(client.owner_id(), Crc64(client.verifier()));
}

}  // namespace openefs::metadata
