// The vault that a metadata node keeps for front-ends (metadata/secrets/vault.h).
#pragma once

#include <memory>

#include "common/calls/channel.h"
#include "common/mutex.h"
#include "common/stop_signal.h"
#include "common/worker_pool.h"
#include "metadata/secrets/vault.h"

namespace openefs::control {

// Any thread.
class VaultService {
 public:
  // Registers kVault. Requests end with UNAVAILABLE until Open. `server` has stopped before this is
  // destroyed.
  explicit VaultService(calls::Server& server);
  ~VaultService() { Stop(); }

  void Open(metadata::VaultPtr vault) ABSL_LOCKS_EXCLUDED(mu_);
  // From now on requests end with UNAVAILABLE, those under way too, and the vault is not used.
  void Stop();

 private:
  void Take(const calls::Message& message, calls::ReplyCallback reply, calls::Origin& origin);
  absl::StatusOr<calls::Message> Answer(const pb::VaultRequest& request) ABSL_LOCKS_EXCLUDED(mu_);

  const std::shared_ptr<StopSignal> stop_ = std::make_shared<StopSignal>();
  Mutex mu_;
  metadata::VaultPtr vault_ ABSL_GUARDED_BY(mu_);
  WorkerPool workers_;  // last: they use the rest
};

}  // namespace openefs::control
