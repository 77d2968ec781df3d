#include "server/probe/nfs_probe.h"

#include <catch2/catch.hpp>
#include <memory>
#include <vector>

#include "common/blob_ids.h"
#include "common/ids.h"
#include "tests/common/fast_forward_clock.h"
#include "tests/common/wait.h"
#include "tests/server/support/local_metadata.h"
#include "tests/server/support/memory_blobs.h"

namespace openefs::nfs4 {
namespace {

using Report = pb::NfsProbeReport;

// A cluster without any file system.
struct ProbeRig {
  pb::ClusterSecrets Secrets() {
    pb::Operation get;
    get.mutable_get_cluster_state();
    return metadata.RunOne(kSystemGroup, get).cluster_state().secrets();
  }
  Report AwaitEnd() {
    Await([this] { return probe.Report().running_ms() == 0; });
    return probe.Report();
  }
  Report Run() {
    probe.Begin();
    return AwaitEnd();
  }

  FastForwardClock clock;
  rpc::IoPool io{1};
  openefs::testing::MemoryBlobs blobs;
  openefs::testing::LocalMetadata metadata{std::vector<std::string>()};
  Services services{&metadata, &blobs, &clock, 60'000, Secrets()};
  NfsProbe probe{&services, &io};
};

TEST_CASE("probe: it needs no file system, and leaves its blob to garbage collection") {
  ProbeRig rig;
  CHECK(rig.probe.Report().outcome() == Report::NONE);
  const Report report = rig.Run();
  CAPTURE(report.failure());
  REQUIRE(report.outcome() == Report::PASSED);

  const std::vector<pb::SegmentRequest> requests = rig.metadata.requests();
  REQUIRE(requests.size() == 3);
  CHECK(requests[0].operations(0).write_commit().inline_data().size() > 9'000);
  CHECK(requests[2].operations(0).has_read_plan());
  const BlobId blob = FromProto(requests[1].operations(0).write_commit().blob().id());
  pb::Operation list;
  list.mutable_list_placed_blobs()->set_placement_group(blob.placement_group());
  list.mutable_list_placed_blobs()->set_limit(10);
  const auto known = rig.metadata.RunOne(kFirstNamespaceGroup, list).placed_blobs();
  REQUIRE(known.blobs_size() == 1);
  CHECK(FromProto(known.blobs(0).id()) == blob);
  CHECK(known.blobs(0).length() == 0);  // nothing refers to it
  CHECK(rig.services.load().written_bytes == 0);
}

TEST_CASE("probe: it tells full from broken") {
  ProbeRig rig;
  rig.blobs.FailWrites(absl::ResourceExhaustedError("full"), 1);
  CHECK(rig.Run().outcome() == Report::NO_SPACE);
  rig.blobs.FailWrites(absl::InternalError("broken"), 1);
  const Report failed = rig.Run();
  CHECK(failed.outcome() == Report::FAILED);
  CHECK(failed.failure() == "WRITE returned NFS error 5");
  CHECK(rig.Run().outcome() == Report::PASSED);
}

TEST_CASE("probe: it reads its blob back from the data nodes") {
  ProbeRig rig;
  BlobId blob;
  rig.metadata.SetFate([&](const pb::SegmentRequest& request) {
    const pb::Operation& operation = request.operations(0);
    if (operation.has_write_commit()) blob = FromProto(operation.write_commit().blob().id());
    if (operation.has_read_plan()) rig.blobs.Delete({blob}, [](const absl::Status&) {});
    return openefs::testing::LocalMetadata::Fate::kServe;
  });
  CHECK(rig.Run().failure() == "READ returned NFS error 5");
}

TEST_CASE("probe: it waits like a client, says for what, and gives up at last") {
  using Fate = openefs::testing::LocalMetadata::Fate;
  ProbeRig rig;
  rig.metadata.SetFate([](const pb::SegmentRequest&) { return Fate::kHold; });
  rig.blobs.FailWrites(absl::UnavailableError("no quorum"));
  rig.probe.Begin();
  Await([&] { return rig.metadata.held() == 1; });
  rig.clock.AdvanceMs(30'000);
  CHECK(rig.probe.Report().running_ms() >= 30'000);
  CHECK(rig.probe.Report().waits_for_metadata());

  rig.metadata.SetFate([](const pb::SegmentRequest&) { return Fate::kServe; });
  rig.metadata.Release();
  Await([&] { return rig.metadata.requests().size() > 2; });  // the second attempt
  CHECK(rig.probe.Report().outcome() == Report::NONE);
  rig.clock.AdvanceMs(NfsProbe::kPatienceMs);
  CHECK(rig.AwaitEnd().failure() == "data nodes did not answer");
}

}  // namespace
}  // namespace openefs::nfs4
