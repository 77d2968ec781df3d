// The relay: its choice of front-ends, its keys, and its records.
#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "absl/strings/str_format.h"
#include "common/random.h"
#include "server/relay/socket_owner.h"
#include "tests/server/relay/faulty_path.h"
#include "tests/server/relay/tunnel_zone.h"

namespace openefs::testing {
namespace {

using namespace nfs4;

// Two zones, and a relay in the first.
struct TwoPaths : TunnelZone {
  TwoPaths() : TunnelZone(2) {
    cluster.front_ends = {{far.address(), "az-b"}, {near.address(), "az-a"}};
    cluster.own_zone = "az-a";
  }
  ~TwoPaths() { running = nullptr; }

  // Probes are small beside this write.
  static bool Carries(FaultyPath& path, FileClient& client, const OpenedFile& file) {
    const std::string data(512 << 10, 'x');
    const size_t before = path.bytes;
    REQUIRE(client.Write(file, 0, data) == NFS4_OK);
    return path.bytes - before >= data.size();
  }

  FaultyPath near{front_ends[0]->tunnel_port()};
  FaultyPath far{front_ends[1]->tunnel_port()};
};

class CuttableMetadata final : public metadata::MetadataClient {
 public:
  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    if (is_cut) return done(absl::UnavailableError("cut off"));
    real->Execute(std::move(request), std::move(done));
  }

  metadata::MetadataClient* real = nullptr;
  std::atomic<bool> is_cut = false;
};

TEST_CASE("relay: bytes pass unchanged, also beyond its buffers") {
  TunnelZone zone;
  zone.Restart();
  FileClient client = zone.Files();
  const OpenedFile file = client.Open("file");
  for (const uint32_t size : {1u, 16'384u - 200, 16'384u, 131'072u, 1u << 20}) {
    const std::string data = SeededRandom(size).Bytes(size);
    REQUIRE(client.Write(file, 0, data) == NFS4_OK);
    CHECK((client.Read(file, 0, size).bytes == data));
  }
}

TEST_CASE("relay: it leaves a frozen front-end with session and lock, and returns to its zone") {
  TwoPaths zone;
  zone.options.timing.probe_timeout_ms = 2'000;
  zone.options.timing.return_after_ms = 100;
  zone.Restart();
  FileClient client = zone.Files();
  const OpenedFile file = client.Open("file");
  REQUIRE(client.Lock(file, "holder", 0, 1).first == NFS4_OK);
  CHECK(TwoPaths::Carries(zone.near, client, file));

  zone.near.frozen = true;
  REQUIRE(client.nfs().rpc().PeerCloses());
  zone.Reconnect(client);
  CHECK(TwoPaths::Carries(zone.far, client, file));
  CHECK(client.Lock(file, "rival", 0, 1).first == NFS4ERR_DENIED);

  zone.near.frozen = false;
  REQUIRE(client.nfs().rpc().PeerCloses());
  zone.Reconnect(client);
  CHECK(TwoPaths::Carries(zone.near, client, file));
}

TEST_CASE("relay: it leaves a front-end that stops, or that its settings no longer name") {
  TwoPaths zone;
  zone.Restart();
  FileClient client = zone.Files();
  const OpenedFile file = client.Open("file");
  SECTION("stopped") { zone.front_ends[0]->Stop(); }
  SECTION("removed") {
    zone.Configure([](relay::Cluster& cluster) { cluster.front_ends.pop_back(); });
  }
  REQUIRE(client.nfs().rpc().PeerCloses());
  zone.Reconnect(client);
  CHECK(TwoPaths::Carries(zone.far, client, file));
}

TEST_CASE("relay: it leaves a front-end that answers but is cut off from the metadata") {
  CuttableMetadata path;
  TunnelZone zone;
  path.real = zone.metadata.get();
  zone.front_ends.push_back(
      MakeFrontEnd(TunnelZone::WithTunnel(), &zone.io, &path, &zone.blobs, &zone.clock));
  REQUIRE(zone.front_ends[1]->Start().ok());
  zone.cluster.front_ends.push_back({zone.AwaitTunnelPort(1), "az-a"});
  zone.cluster.own_zone = "az-a";
  zone.Restart();
  FileClient client = zone.Files();
  path.is_cut = true;
  REQUIRE(client.nfs().rpc().PeerCloses());
  zone.Reconnect(client);
  CHECK(client.MakeDirectory("elsewhere") == NFS4_OK);
}

TEST_CASE("relay: while no front-end answers, it keeps the client's connection") {
  TwoPaths zone;
  zone.options.timing.probe_timeout_ms = 500;
  zone.near.frozen = zone.far.frozen = true;
  zone.Restart();
  const relay::Entrance entrance = zone.Open();
  NfsClient client(entrance.port, entrance.address);
  client.Send(client.ExchangeId("host", 1));
  const absl::Status verdict = zone.running->Check({"fs-1"});
  CHECK(absl::IsUnavailable(verdict));
  CHECK_THAT(std::string(verdict.message()),
             Catch::Contains(zone.near.address() + ": it does not answer"));
  zone.far.frozen = false;
  CHECK(client.Receive().status == NFS4_OK);
}

TEST_CASE("relay: it refuses a front-end of another cluster or region") {
  TunnelZone zone;
  SECTION("cluster") { zone.cluster.ca = tls::MakeAuthority("another")->certificate; }
  SECTION("region") { zone.cluster.region = "eu-west-1"; }
  CHECK_THAT(std::string(zone.Restart().Check({"fs-1"}).message()),
             Catch::Contains("its certificate is refused"));
}

TEST_CASE("relay: a front-end may have a name") {
  TunnelZone zone;
  zone.cluster.front_ends = {{"localhost:" + std::to_string(zone.front_ends[0]->tunnel_port())}};
  zone.Restart();
  CHECK(zone.Files().MakeDirectory("mine") == NFS4_OK);
}

TEST_CASE("relay: a mount moves to a new key, and then outlives the old one") {
  TunnelZone zone;
  zone.Restart();
  FileClient client = zone.Files();
  pb::EfsAccessKey key = zone.AddKey("seed");
  key.set_id("AKIAnext");
  key.set_secret("secret of next");
  key.set_user("node");
  zone.Change(metadata::RecordChange().Put(efs_keys::AccessKey(key.id()), key.SerializeAsString()));
  zone.SignAs("next");
  REQUIRE(client.nfs().rpc().PeerCloses());
  zone.Change(metadata::RecordChange().Remove(efs_keys::AccessKey("AKIAnode")));
  zone.Reconnect(client);
  CHECK(client.MakeDirectory("same session") == NFS4_OK);
}

TEST_CASE("relay: a wrong key costs no session if it is put right") {
  TunnelZone zone;
  zone.Restart();
  FileClient client = zone.Files();
  zone.Configure([](relay::Cluster& cluster) { cluster.secret_access_key = "mistyped"; });
  zone.Restart();
  zone.Reconnect(client);
  client.nfs().Send(client.At(""));
  CHECK(absl::IsUnauthenticated(zone.running->Check({"fs-1"})));
  zone.SignAs("node");
  CHECK(client.nfs().Receive().status == NFS4_OK);
}

TEST_CASE("relay: its successor waits for the lock, and listens where it did") {
  TunnelZone zone;
  zone.Restart();
  FileClient client = zone.Files();
  const relay::Entrance entrance = zone.Open();
  CHECK(absl::IsAborted(relay::Relay::Start(zone.options).status()));
  std::ofstream(zone.options.state_dir + "/127.128.0.9.json") << "{damaged";

  const std::vector<relay::Tunnel> tunnels = zone.Restart().Tunnels();
  REQUIRE(tunnels.size() == 1);
  CHECK(tunnels[0].entrance == entrance);
  client.nfs().Reconnect(entrance.port, entrance.address);
  CHECK(client.MakeDirectory("same session") == NFS4_OK);
  CHECK(absl::IsAlreadyExists(zone.running->Open("fs-1", {"fs-2"}).status()));
}

TEST_CASE("relay: a released tunnel lasts while the kernel has a client for it") {
  TunnelZone zone;
  relay::Relay& relay = zone.Restart();
  const relay::Entrance entrance = zone.Open();
  std::ofstream(zone.options.kernel_servers_file)
      << absl::StrFormat("NV SERVER   PORT USE HOSTNAME\nv4 %08x %4x   1 host\n",
                         ntohl(::inet_addr(entrance.address.c_str())), entrance.port);
  CHECK(relay.Release("fs-1").ok());
  CHECK(relay.Tunnels().size() == 1);
  CHECK(zone.Open() == entrance);
  CHECK_FALSE(relay.Tunnels()[0].released);

  std::ofstream(zone.options.kernel_servers_file) << "NV SERVER   PORT USE HOSTNAME\n";
  CHECK(relay.Release("fs-1", 3'600'000).ok());
  CHECK(relay.Tunnels().size() == 1);
  {
    const FileClient connected = zone.Files();
    CHECK(relay.Release("fs-1").ok());
    CHECK(relay.Tunnels().size() == 1);
  }
  Await([&] { return relay.Tunnels().empty(); });
  CHECK(relay.Release("fs-1").ok());
  CHECK(zone.Restart().Tunnels().empty());
}

TEST_CASE("relay: it hangs up on an unprivileged source port") {
  TunnelZone zone;
  zone.options.privileged_sources_only = true;
  zone.Restart();
  const relay::Entrance entrance = zone.Open();
  RpcClient client(entrance.port, entrance.address);
  client.SendRecord(client.Call(kNfsProgram, kNfsVersion, 0, ""));
  CHECK_FALSE(client.ReceiveRecord().has_value());
}

TEST_CASE("relay: without sock_diag, only root's connected sockets pass") {
  const auto verdict = [](uint16_t port) {
    std::istringstream table(
        "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid\n"
        "   0: 0100807F:012B 0100007F:02BD 01 00000000:00000000 00:00000000 00000000     0 0 7\n"
        "   1: 0100007F:02BC 0100807F:012B 01 00000000:00000000 00:00000000 00000000     0 0 8\n"
        "   2: 0100007F:02BD 0100807F:012B 01 00000000:00000000 00:00000000 00000000   101 0 9\n"
        "   3: 0100007F:02BE 0100807F:012B 05 00000000:00000000 03:00001770 00000000     0 0 0\n");
    using boost::asio::ip::make_address;
    return relay::CheckSocketOwnerInTable(table, {make_address("127.0.0.1"), port},
                                          {make_address("127.128.0.1"), 299});
  };
  CHECK(verdict(700) == absl::OkStatus());
  CHECK(verdict(701) == absl::PermissionDeniedError("the socket belongs to user 101"));
  CHECK(absl::IsPermissionDenied(verdict(702)));
  CHECK(absl::IsPermissionDenied(verdict(703)));
}

}  // namespace
}  // namespace openefs::testing
