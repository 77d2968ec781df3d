// Takes delegations back from clients whose rights have changed: uploaded groups, root squashing,
// or the right to mount. Without that, a client would go on opening files and reading them from its
// cache. These recalls are in no log, since nobody waits for them, and the server checks each READ.
#pragma once

#include <memory>

#include "server/nfs4/export_source.h"
#include "server/nfs4/services.h"
#include "server/rpc/io_pool.h"

namespace openefs::nfs4 {

class RightsRecaller {
 public:
  // All three outlive it. Runs on the first thread of `io`.
  RightsRecaller(Services* services, const ExportSource* exports, rpc::IoPool* io);
  // Waits for what is under way, as Recaller does.
  ~RightsRecaller();

  // Asks no more.
  void Stop();

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace openefs::nfs4
