// The RPC program that relays call beside NFS at a front-end's tunnel port. Its procedures take no
// arguments.
#pragma once

#include <cstdint>

namespace openefs::rpc {

// From the range that RFC 5531 8.3 leaves to local use.
inline constexpr uint32_t kTunnelProgram = 0x2000'0ef5;
inline constexpr uint32_t kTunnelVersion = 1;

// Returns bool: whether the front-end is in touch with the metadata service. NULL would also be
// answered by one that is cut off. It needs no client certificate.
inline constexpr uint32_t kTunnelHealth = 1;

// Returns whether this connection may mount: a canonical status code as in gRPC (unsigned int), and
// the reason (string<kMaxTunnelReasonBytes>). OK with a reason is an objection: existing mounts go
// on, but no new one should be made. Relays of 0.2.0 ignore it.
inline constexpr uint32_t kTunnelAdmission = 2;
inline constexpr uint32_t kMaxTunnelReasonBytes = 1'024;

}  // namespace openefs::rpc
