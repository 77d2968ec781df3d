// What a front-end gives to the NFS operations it runs: the services behind it and what the cluster
// agreed on. The same for every connection.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "common/clock.h"
#include "proto/cluster.pb.h"
#include "server/nfs4/attributes.h"
#include "server/nfs4/file_handle.h"
#include "server/nfs4/free_space.h"
#include "server/nfs4/gated_clients.h"
#include "server/nfs4/load.h"
#include "server/nfs4/name_clashes.h"
#include "server/nfs4/read_ahead.h"
#include "server/nfs4/repeated_opens.h"
#include "server/nfs4/spilled_files.h"

namespace openefs::cache {
class LeaseCache;  // server/cache/lease_cache.h
}

namespace openefs::nfs4 {

class LockNotifier;  // server/nfs4/lock_notifier.h
class SessionTable;  // server/nfs4/session_table.h

// Any thread. `clock` outlives it; `metadata` and `blobs` until Close.
class Services {
 public:
  Services(metadata::MetadataClient* metadata, datastore::BlobClient* blobs, const Clock* clock,
           int64_t lease_ms, pb::ClusterSecrets secrets, bool read_delegations = false,
           uint32_t recall_wait_ms = 0);
  ~Services();

  metadata::MetadataClient& metadata() { return metadata_; }
  datastore::BlobClient& blobs() { return blobs_; }
  ReadAhead& read_ahead() { return read_ahead_; }
  Load& load() { return load_; }
  FreeSpace& free_space() { return free_space_; }
  NameClashes& name_clashes() { return name_clashes_; }
  RepeatedOpens& repeated_opens() { return repeated_opens_; }
  SpilledFiles& spilled_files() { return spilled_files_; }
  const Clock& clock() const { return *clock_; }
  SessionTable& sessions() const { return *sessions_; }

  // Null: the segments of clients go straight to metadata(). Once set, it outlives all requests.
  cache::LeaseCache* lease_cache() const { return lease_cache_.load(std::memory_order_acquire); }
  void UseLeaseCache(cache::LeaseCache* cache) { lease_cache_ = cache; }

  // Null: waiting clients are not told of free locks. Set before the first request, and outlives
  // all.
  LockNotifier* lock_notifier() const { return lock_notifier_; }
  void UseLockNotifier(LockNotifier* notifier) { lock_notifier_ = notifier; }

  // From here on calls of metadata() and blobs() end with CANCELLED; those under way go on.
  void Close() { gate_.Close(); }

  // FATTR4_LEASE_TIME, in whole seconds, at least 1.
  uint32_t lease_seconds() const;
  int64_t lease_ms() const { return lease_ms_; }

  // Whether clients are called back and get delegations for reading.
  bool read_delegations() const { return read_delegations_; }
  // As in FrontEndOptions.
  uint32_t recall_wait_ms() const { return recall_wait_ms_; }

  // Constant for the cluster's life.
  const pb::ClusterSecrets& secrets() const { return secrets_; }
  const FileHandleCodec& handles() const { return handles_; }
  const std::string& write_verifier() const { return secrets_.write_verifier(); }  // 8 bytes

 private:
  CallGate gate_;
  GatedMetadata metadata_;
  GatedBlobs blobs_;
  ReadAhead read_ahead_{&metadata_, &blobs_};
  Load load_;
  std::atomic<cache::LeaseCache*> lease_cache_ = nullptr;
  LockNotifier* lock_notifier_ = nullptr;

  // Constant.
  const Clock* const clock_;
  const int64_t lease_ms_;
  const bool read_delegations_;
  const uint32_t recall_wait_ms_;
  const pb::ClusterSecrets secrets_;
  const FileHandleCodec handles_;
  const std::unique_ptr<SessionTable> sessions_;

  FreeSpace free_space_;
  NameClashes name_clashes_;
  RepeatedOpens repeated_opens_;
  SpilledFiles spilled_files_{clock_};
};

}  // namespace openefs::nfs4
