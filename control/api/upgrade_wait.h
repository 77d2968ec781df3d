// Keeps the API from serving a cluster whose feature version is too old.
#pragma once

#include <atomic>
#include <memory>
#include <optional>

#include "common/stop_signal.h"
#include "control/core/resources/action.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Any thread.
class UpgradeWait {
 public:
  explicit UpgradeWait(metadata::MetadataClient* client) : client_(*client) {}

  // 503 while the system group is below kOldestServedRules. A version never falls, so this asks
  // the group only until it has seen that one.
  std::optional<ApiError> RefuseUntilFinalized();
  void Stop() { signal_->Stop(); }

 private:
  metadata::MetadataClient& client_;
  const std::shared_ptr<StopSignal> signal_ = std::make_shared<StopSignal>();
  std::atomic<bool> is_finalized_ = false;
};

}  // namespace openefs::control
