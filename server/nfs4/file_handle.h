// File handles: opaque to clients, authenticated, the same on every front-end and for ever
// (FH4_PERSISTENT, RFC 8881 4.2.3).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "proto/common.pb.h"
#include "proto/nfs4.h"
#include "server/nfs4/siphash.h"

namespace openefs::nfs4 {

// Where a handle holds: at one access point, or wherever a whole file system is exported.
using HandleRealm = uint64_t;
inline constexpr HandleRealm kWholeFileSystem = 0;

// Any thread. The MAC keeps clients from making up handles: it is what stands between a client and
// a file below a directory it may not search. It is bound to the access point, so that a handle got
// where more is exported names nothing where less is.
class FileHandleCodec {
 public:
  // version and incarnation | file system | inode (shard in its top bits) | generation | MAC
  // Decode drops the incarnation, so the earlier handles of a restored directory work too.
  static constexpr size_t kBytes = 4 + 8 + 8 + 4 + 8;
  static constexpr uint8_t kVersion = 1;
  // In snapshots, FileRef.snapshot and FileRef.entered_at come before the MAC.
  static constexpr size_t kMaxBytes = kBytes + 8 + 8;
  static constexpr uint8_t kSnapshotVersion = 2;
  using Bytes = absl::InlinedVector<char, kMaxBytes>;

  // `key`: ClusterSecrets.handle_key, 16 bytes.
  explicit FileHandleCodec(std::string_view key) : key_(MakeSipHashKey(key)) {}

  Bytes Encode(const pb::FileRef& file, HandleRealm realm) const;

  // NFS4ERR_BADHANDLE: not a handle this cluster has given out in `realm`; NFS4ERR_STALE: it was
  // given out where the whole file system is exported. Whether the file still exists is the
  // metadata's to say.
  nfsstat4 Decode(std::string_view handle, HandleRealm realm, pb::FileRef* file) const;

 private:
  uint64_t MacOf(std::string_view identity, HandleRealm realm) const;

  const SipHashKey key_;
};

}  // namespace openefs::nfs4
