// Speaks for one front-end to the system group: says that it serves and how it is, and hears which
// others of its zone do.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "common/clock.h"
#include "common/periodic_worker.h"
#include "metadata/client/metadata_client.h"
#include "proto/cluster.pb.h"
#include "proto/metadata.pb.h"

namespace openefs::nfs4 {

class FrontEndAgent {
 public:
  // Fills in the load, and the clients if somebody wants to see them. On the agent's thread.
  using Describe = std::function<void(bool with_clients, pb::FrontEnd* self)>;
  // What the system group has answered, less than a lease after it was asked. On the agent's
  // thread; the next question waits for it.
  using OnAnswer = std::function<void(const pb::FrontEndsResult&)>;

  // `self` needs id, az, host and holds_addresses. `client` and `clock` outlive the agent.
  FrontEndAgent(metadata::MetadataClient* client, const Clock* clock, pb::FrontEnd self,
                Describe describe, OnAnswer on_answer);
  ~FrontEndAgent();  // stops

  // Says that it stops to serve, so that others take its addresses at once, and waits for a moment
  // for the system group to have heard. No OnAnswer runs afterwards.
  void Stop();

 private:
  void Tell();
  void SayWhyNot(const absl::Status& why);

  // Constant.
  metadata::MetadataClient* const client_;
  const Clock* const clock_;
  const pb::FrontEnd self_;
  const Describe describe_;
  const OnAnswer on_answer_;

  // The agent's thread only.
  bool want_clients_ = false;
  bool expects_probe_result_ = false;
  std::string last_refusal_;

  PeriodicWorker worker_;  // last: it uses the rest
};

}  // namespace openefs::nfs4
