// Front-ends of zone "az-a" over one LocalMetadata and MemoryBlobs, on any port of 127.0.0.1 and of
// the zone's mount targets.
#pragma once

#include <memory>
#include <vector>

#include "common/check.h"
#include "common/clock.h"
#include "server/front_end.h"
#include "server/rpc/io_pool.h"
#include "tests/common/fast_forward_clock.h"
#include "tests/server/support/local_metadata.h"
#include "tests/server/support/memory_blobs.h"

namespace openefs::testing {

struct LocalServer {
  explicit LocalServer(size_t count = 1, std::vector<std::string> file_systems = {"fs-1"},
                       int64_t lease_ms = 60'000)
      : metadata(std::make_unique<LocalMetadata>(file_systems)) {
    for (size_t i = 0; i < count; ++i) AddFrontEnd(Options(lease_ms));
  }
  ~LocalServer() {
    for (auto& front_end : front_ends) front_end->Stop();
    metadata = nullptr;  // ends what it holds
    front_ends.clear();
  }

  static nfs4::FrontEndOptions Options(int64_t lease_ms = 60'000) {
    nfs4::FrontEndOptions options;
    options.listen = {"127.0.0.1"};
    options.port = 0;
    options.az = "az-a";
    options.serve_mount_targets = {"az-a"};
    options.lease_ms = lease_ms;
    options.stop_grace_ms = 200;
    options.recall_wait_ms = 0;  // LocalMetadata has no leader that could hold a request
    return options;
  }

  void AddFrontEnd(const nfs4::FrontEndOptions& options = Options()) {
    front_ends.push_back(nfs4::MakeFrontEnd(options, &io, metadata.get(), &blobs, &clock));
    OPENEFS_CHECK(front_ends.back()->Start().ok());
  }

  uint16_t port(size_t index = 0) const { return front_ends[index]->port(); }

  FastForwardClock clock;  // of the front-ends
  rpc::IoPool io{2};
  MemoryBlobs blobs;
  std::unique_ptr<LocalMetadata> metadata;
  std::vector<std::unique_ptr<nfs4::FrontEnd>> front_ends;
};

}  // namespace openefs::testing
