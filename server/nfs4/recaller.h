// Tells clients which delegations they have to give back. While clients of this front-end hold any,
// it keeps a long poll for recalls at their group's leader, and calls those that have bound a
// connection here.
#pragma once

#include <memory>

#include "server/nfs4/services.h"
#include "server/rpc/io_pool.h"

namespace openefs::nfs4 {

class Recaller {
 public:
  // Both outlive it. Runs on the first thread of `io`.
  Recaller(Services* services, rpc::IoPool* io);
  // Waits for what is under way. A call to a client ends when its connection does, a question when
  // the metadata client answers or is destroyed.
  ~Recaller();

  // Asks no more.
  void Stop();

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace openefs::nfs4
