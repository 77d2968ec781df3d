// A client instance is one boot of one host (RFC 8881 2.4). Unlike its client id, the instance
// stays the same when the host loses its session or its lease and registers again.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "common/crc64.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// A zero byte and a random 64-bit number (tunnel_clients.h).
inline constexpr size_t kTunnelSuffixBytes = 9;

// The owner id that the client's host sent.
inline absl::string_view HostOwnerOf(const pb::ClientRecord& client) {
  const absl::string_view owner = client.owner_id();
  return owner.substr(0, owner.size() - (client.has_tunnel_suffix() ? kTunnelSuffixBytes : 0));
}

// A digest of the client's owner id and boot verifier. It is stored, so the formula is fixed.
inline uint64_t InstanceOf(const pb::ClientRecord& client) {
  if (client.instance() != 0) return client.instance();
  return Crc64(HostOwnerOf(client), Crc64(client.verifier()));
}

}  // namespace openefs::metadata
