// Requests that wait in a real front-end.
#include <algorithm>
#include <atomic>
#include <catch2/catch.hpp>
#include "common/resource_limits.h"
#include "metadata/service/request_check.h"
#include "server/traffic/refusal_pace.h"
#include "tests/server/support/efs_zone.h"
#include "tests/server/support/file_client.h"

namespace openefs::testing {
namespace {

using namespace nfs4;

// With one byte a second the first request runs, and the next waits for an hour.
struct LimitedZone : EfsZone {
  LimitedZone() : EfsZone(1, 1'200) {
    Limit(1);
    AddBoth();
  }

  void Limit(uint64_t rate) {
    Edit<pb::EfsFileSystem>(efs_keys::FileSystem(kAccount, "fs-1"), [&](pb::EfsFileSystem& fs) {
      fs.mutable_throughput()->mutable_rates()->set_highest(rate);
      fs_id = fs.fs_id();
    });
  }

  NfsClient Mount(const std::string& address) const {
    NfsClient client(port(), address);
    client.Mount();
    REQUIRE(client.Run(client.InSession().PutRootFh()).status == NFS4_OK);
    return client;
  }

  // With WRITEs that wait: more than the budget of 256 MiB.
  std::vector<NfsClient> FillMemory() const {
    std::vector<NfsClient> clients;
    const std::string data(900 << 10, 'x');
    for (int i = 0; i < 320; ++i) {
      NfsClient& client = clients.emplace_back(port(), kFirst);
      client.Mount(std::to_string(i));
      client.Send(client.InSession().PutRootFh().Write(std::string(16, '\0'), 0, data));
    }
    return clients;
  }

  auto Count(pb::Operation::KindCase last) const {
    const auto all = metadata->requests();
    return std::count_if(all.begin(), all.end(), [&](const pb::SegmentRequest& request) {
      return request.operations().rbegin()->kind_case() == last;
    });
  }

  // Metered bytes. A front-end tells what it has counted when it stops.
  uint64_t StopAndMeter(size_t front_end) {
    front_ends[front_end]->Stop();
    pb::Operation read;
    read.mutable_read_meter()->set_fs_id(fs_id);
    read.mutable_read_meter()->set_last_minutes(10);
    const pb::MeterResult meter = metadata->RunOne(kFirstNamespaceGroup, read).meter();
    uint64_t metered = 0;
    for (const pb::MeterMinute& minute : meter.minutes()) metered += minute.io().metered().sum();
    return metered;
  }

  FileSystemId fs_id = 0;
};

TEST_CASE("above the limit a request waits and keeps its lease, while others go on") {
  LimitedZone zone;
  NfsClient client = zone.Mount(kFirst);
  client.Send(client.InSession().PutRootFh().MakeDirectory("d"));
  CHECK(client.Run(client.InSession(1)).count == 1);  // SEQUENCE alone is answered first
  zone.metadata->ClearRequests();
  Await([&] { return zone.Count(pb::Operation::kRenewLeases) >= 4; });
  CHECK(zone.Count(pb::Operation::kCreate) == 0);
  CHECK(FileClient(zone.Mount(kSecond)).MakeDirectory("d") == NFS4_OK);
  zone.Limit(0);
  CHECK(client.Receive().status == NFS4_OK);
}

TEST_CASE("requests that wait leave the front-end's memory to other file systems") {
  LimitedZone zone;
  const std::vector<NfsClient> crowd = zone.FillMemory();
  CHECK(FileClient(zone.Mount(kSecond)).MakeDirectory("d") == NFS4_OK);
}

TEST_CASE("requests that wait in one file system do not stop the connections of another") {
  LimitedZone zone;
  zone.Edit<pb::EfsFileSystem>(efs_keys::FileSystem(kAccount, "fs-2"), [](pb::EfsFileSystem& fs) {
    fs.mutable_throughput()->mutable_rates()->set_highest(1);
  });
  const std::vector<NfsClient> crowd = zone.FillMemory();
  NfsClient client = zone.Mount(kSecond);
  client.Send(client.InSession().PutRootFh().MakeDirectory("waits"));
  for (int i = 0; i < 3; ++i) CHECK(client.Run(client.InSession(1)).count == 1);
}

struct StoppableClock final : Clock {
  int64_t MonotonicNs() const override {
    return std::min(SystemClock::Get()->MonotonicNs(), stopped_ns.load());
  }
  int64_t WallNs() const override { return SystemClock::Get()->WallNs(); }

  std::atomic<int64_t> stopped_ns = INT64_MAX;
};

TEST_CASE("changes that the leader holds block neither DELEGRETURN nor another file system") {
  StoppableClock clock;
  EfsZone zone(0);
  zone.front_ends.push_back(
      MakeFrontEnd(EfsZone::Options(), &zone.io, zone.metadata.get(), &zone.blobs, &clock));
  REQUIRE(zone.front_ends.back()->Start().ok());
  zone.AddBoth();
  clock.stopped_ns = clock.MonotonicNs();  // no call becomes overdue
  const auto mount = [&](const std::string& address, const std::string& owner) {
    NfsClient client(zone.port(), address);
    client.Mount(owner);
    return client;
  };
  zone.metadata->SetFate([](const pb::SegmentRequest& request) {
    const bool removes = request.operations().rbegin()->has_remove();
    return removes ? LocalMetadata::Fate::kHold : LocalMetadata::Fate::kServe;
  });
  constexpr uint32_t kEach = 8;
  const size_t depth = size_t{64} * UsableProcessors();
  std::vector<NfsClient> clients;
  while (clients.size() * kEach <= depth) {
    NfsClient& client = clients.emplace_back(mount(kFirst, std::to_string(clients.size())));
    for (uint32_t slot = 0; slot < kEach; ++slot)
      client.Send(client.InSession(slot).PutRootFh().Remove("f"));
  }
  Await([&] { return zone.metadata->held() >= depth; });

  NfsClient holder = mount(kFirst, "holder");
  zone.metadata->ClearRequests();
  holder.Run(holder.InSession().PutRootFh().Op(
      OP_DELEGRETURN, [](xdr::Writer& writer) { writer.FixedOpaque(std::string(16, 'x')); }));
  CHECK(std::ranges::any_of(zone.metadata->requests(), [](const pb::SegmentRequest& request) {
    return request.operations().rbegin()->has_deleg_return();
  }));
  CHECK(FileClient(mount(kSecond, "neighbour")).MakeDirectory("d") == NFS4_OK);
  CHECK(zone.metadata->held() == depth);

  zone.metadata->SetFate(nullptr);
  zone.metadata->Release();
  for (NfsClient& client : clients) {
    for (uint32_t slot = 0; slot < kEach; ++slot) CHECK(client.Receive().status == NFS4ERR_NOENT);
  }
}

TEST_CASE("WRITEs whose data nodes are away are refused one after the other") {
  constexpr uint32_t kWrites = 4;
  LimitedZone zone;
  zone.Limit(0);
  NfsClient client = zone.Mount(kFirst);
  zone.blobs.FailWrites(absl::UnavailableError("too many wait for the data nodes"));
  const auto began = std::chrono::steady_clock::now();
  for (uint32_t slot = 0; slot < kWrites; ++slot)
    client.Send(client.InSession(slot).PutRootFh().Write(std::string(16, '\0'), 0,
                                                         std::string(100'000, 'x')));
  for (uint32_t slot = 0; slot < kWrites; ++slot) CHECK(client.Receive().status == NFS4ERR_DELAY);
  // No machine can make timers shorter.
  CHECK(std::chrono::steady_clock::now() - began >= kWrites * traffic::RefusalPace::kLeastInterval);
}

TEST_CASE("a request that waits when its front-end stops runs once, at the next one") {
  LimitedZone zone;
  NfsClient client = zone.Mount(kFirst);
  client.Send(client.InSession().PutRootFh().MakeDirectory("d"));
  CHECK(client.Run(client.InSession(1)).count == 1);
  zone.front_ends[0]->Stop();
  CHECK(client.Receive().Next(OP_SEQUENCE) == NFS4ERR_DELAY);
  zone.AddFrontEnd();
  client.Reconnect(zone.port(1), kFirst);
  CHECK(client.Run(client.Again().PutRootFh().MakeDirectory("d")).status == NFS4_OK);
  CHECK(zone.Count(pb::Operation::kCreate) == 1);

  CHECK(zone.StopAndMeter(1) == 2 * 4096);
}

TEST_CASE(
    "hosts that speak NFSv4.0 take turns in the metadata's queues, also when they only read") {
  LimitedZone zone;
  zone.Limit(0);
  zone.Mount(kFirst);
  zone.metadata->ClearRequests();
  NfsClient client(zone.port(), kFirst);
  REQUIRE(client.Run(Compound("", 0).PutRootFh().Lookup("none")).status == NFS4ERR_NOENT);
  const auto all = zone.metadata->requests();
  const auto lookup = std::ranges::find_if(all, [](const pb::SegmentRequest& request) {
    return request.operations().rbegin()->has_lookup();
  });
  REQUIRE(lookup != all.end());
  CHECK(metadata::RequesterOf(*lookup).client != 0);
}

TEST_CASE("a host that mounts takes turns in the metadata's queues, and waits for no rate") {
  LimitedZone zone;
  zone.Mount(kFirst);  // takes the rate for an hour
  zone.metadata->ClearRequests();
  NfsClient(zone.port(), kFirst).Mount("another");
  int found = 0;
  for (const pb::SegmentRequest& request : zone.metadata->requests()) {
    const pb::Operation& last = *request.operations().rbegin();
    if (!last.has_exchange_id() && !last.has_create_session()) continue;
    ++found;
    CHECK(metadata::RequesterOf(request).client != 0);
    CHECK(metadata::RequesterOf(request).file_system == zone.fs_id);
  }
  CHECK(found == 2);
}

TEST_CASE("a WRITE that fails is billed only if its data reached the data nodes") {
  LimitedZone zone;
  zone.Limit(0);
  NfsClient client = zone.Mount(kFirst);
  const std::string data(900 << 10, 'x');
  const auto write = [&](uint64_t offset) {
    return client.Run(client.InSession().PutRootFh().Write(std::string(16, '\0'), offset, data))
        .status;
  };
  CHECK(write(uint64_t{1} << 63) == NFS4ERR_FBIG);
  CHECK(write(0) == NFS4ERR_ISDIR);
  CHECK(zone.StopAndMeter(0) == 2 * 4096 + data.size());
}

TEST_CASE("a WRITE that is sent again during an outage is billed once") {
  LimitedZone zone;
  zone.Limit(0);
  NfsClient client = zone.Mount(kFirst);
  const std::string data(900 << 10, 'x');
  const auto write = [&](Compound compound) {
    return client.Run(compound.PutRootFh().Write(std::string(16, '\0'), 0, data)).status;
  };
  zone.metadata->SetFate([](const pb::SegmentRequest& request) {
    const bool commits = request.operations().rbegin()->has_write_commit();
    return commits ? LocalMetadata::Fate::kLose : LocalMetadata::Fate::kServe;
  });
  CHECK(write(client.InSession()) == NFS4ERR_DELAY);
  CHECK(write(client.Again()) == NFS4ERR_DELAY);
  zone.metadata->SetFate(nullptr);
  CHECK(write(client.Again()) == NFS4ERR_ISDIR);
  CHECK(zone.StopAndMeter(0) == 3 * 4096 + data.size());
}

TEST_CASE("a host that speaks NFSv4.0 does not escape its limit by hanging up") {
  LimitedZone zone;
  zone.Mount(kFirst);
  NfsClient client(zone.port(), kFirst);
  client.Send(Compound("", 0).PutRootFh().MakeDirectory("first"));
  client.rpc().CloseSending();
  CHECK(client.rpc().PeerCloses());
  REQUIRE(zone.Count(pb::Operation::kCreate) == 1);

  client.Reconnect(zone.port(), kFirst);
  client.Send(Compound("", 0).PutRootFh().MakeDirectory("second"));
  CHECK(client.Run(Compound("", 0)).status == NFS4_OK);  // names no file, so it does not wait
  zone.Limit(0);
  CHECK(client.rpc().PeerCloses());
  CHECK(zone.Count(pb::Operation::kCreate) == 1);
  client.Reconnect(zone.port(), kFirst);
  CHECK(client.Run(Compound("", 0).PutRootFh().MakeDirectory("second")).status == NFS4_OK);
}

}  // namespace

}  // namespace openefs::testing
