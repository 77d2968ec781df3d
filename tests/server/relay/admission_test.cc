// Who gets in at the tunnel port.
#include <catch2/catch.hpp>
#include <string>

#include "tests/server/relay/tunnel_zone.h"
#include "tests/server/support/efs_certificate.h"

namespace openefs::testing {
namespace {

using namespace nfs4;
using Catch::Contains;

std::string KeyPolicy(const std::string& actions, const std::string& more = "") {
  return R"({"Statement": {"Effect": "Allow", "Resource": "*", "Action": [)" + actions + "]" +
         more + "}}";
}

constexpr char kTunnelAndClient[] = R"("openefs:ClientTunnel", "elasticfilesystem:Client*")";
constexpr char kDenyWriting[] = R"({"Statement":
    {"Effect": "Deny", "Principal": "*", "Action": "elasticfilesystem:ClientWrite"}})";

void EditFirst(TunnelZone& zone, const std::function<void(pb::EfsFileSystem&)>& edit) {
  zone.Edit<pb::EfsFileSystem>(efs_keys::FileSystem(kAccount, "fs-1"), edit);
}

// The relay is told why, and an NFS client that comes all the same gets nothing.
void ExpectRefusal(TunnelZone& zone, const relay::Target& target, absl::StatusCode code,
                   const std::string& reason) {
  zone.options.timing.hold_ms = 0;
  relay::Relay& relay = zone.Restart();
  absl::Status verdict;
  Await([&] { return (verdict = relay.Check(target)).code() == code; });
  CHECK_THAT(std::string(verdict.message()), Contains(reason));
  const relay::Entrance entrance = zone.Open(target);
  CHECK(NfsClient(entrance.port, entrance.address).TryMount("host") == NFS4ERR_ACCESS);
}

TEST_CASE("tunnel: the certificate selects the file system, which needs no mount target") {
  TunnelZone zone;
  CHECK(zone.Restart().Check({"fs-2"}) == absl::OkStatus());
  FileClient first = zone.Files({"fs-1"});
  FileClient second = zone.Files({"fs-2"});
  CHECK(first.MakeDirectory("one") == NFS4_OK);
  CHECK(second.MakeDirectory("two") == NFS4_OK);
  CHECK(first.List("", 4096).names == std::vector<std::string>{"one"});
  CHECK(second.List("", 4096).names == std::vector<std::string>{"two"});
  CHECK(second.Stat("two").owner == "0");
}

TEST_CASE("tunnel: nobody gets in without a signature") {
  TunnelZone zone;
  zone.SetPolicy("fs-1", R"({"Statement": {"Effect": "Allow", "Principal": "*", "Action": "*"}})");
  const uint16_t port = zone.front_ends[0]->tunnel_port();
  RpcClient clear(port);
  clear.SendRecord(clear.Call(kNfsProgram, kNfsVersion, 0, ""));
  CHECK_FALSE(clear.ReceiveRecord().has_value());

  const TlsContextPtr context = MakeTlsContext(zone.cluster.ca);
  const auto mount = [&] {
    NfsClient client(port);
    REQUIRE(client.rpc().StartTls(context.get(), kTunnelServerName));
    return client.TryMount("host");
  };
  CHECK(mount() == NFS4ERR_ACCESS);
  EfsMount claim{.file_system = "fs-1",
                 .access_point = "",
                 .access_key = "",
                 .secret = "secret of node",
                 .now_s = SystemClock::Get()->WallMs() / 1000};
  ShowCertificate(context.get(), MakeEfsCertificate(claim));
  CHECK(mount() == NFS4ERR_ACCESS);
  claim.access_key = "AKIAnode";
  ShowCertificate(context.get(), MakeEfsCertificate(claim));
  CHECK(mount() == NFS4_OK);
}

TEST_CASE("tunnel: a key must be valid") {
  TunnelZone zone;
  zone.AddKey("disabled", "", true);
  std::string reason = "there is no access key";
  SECTION("unknown") { zone.SignAs("nobody"); }
  SECTION("disabled") { zone.SignAs("disabled"); }
  SECTION("with another secret") {
    zone.cluster.secret_access_key = "guess";
    reason = "is wrong";
  }
  ExpectRefusal(zone, {"fs-1"}, absl::StatusCode::kUnauthenticated, reason);
}

TEST_CASE("tunnel: another account's key finds nothing, whatever the policy allows") {
  TunnelZone zone;
  zone.SetPolicy("fs-1", R"({"Statement": {"Effect": "Allow", "Principal": "*", "Action": "*"}})");
  pb::EfsAccessKey key = zone.AddKey("seed");
  key.set_id("AKIAstranger");
  key.set_secret("secret of stranger");
  key.set_account("999999999999");
  zone.Change(metadata::RecordChange().Put(efs_keys::AccessKey(key.id()), key.SerializeAsString()));
  zone.SignAs("stranger");
  ExpectRefusal(zone, {"fs-1"}, absl::StatusCode::kNotFound,
                "account 999999999999 has no available file system fs-1");
}

TEST_CASE("tunnel: only the key's own policy can allow it, and either policy can deny it") {
  TunnelZone zone;
  zone.AddKey("client", KeyPolicy(R"("elasticfilesystem:*")"));
  zone.AddKey("tunnel", KeyPolicy(R"("openefs:ClientTunnel")"));
  zone.AddKey("tagged", KeyPolicy(kTunnelAndClient, R"(, "Condition":
      {"StringEquals": {"aws:ResourceTag/team": "web"}})"));
  std::string reason = "openefs:ClientTunnel: no statement allows it";
  SECTION("no Allow for the tunnel") { zone.SignAs("client"); }
  SECTION("only the file system's") {
    zone.SetPolicy("fs-1",
                   R"({"Statement": {"Effect": "Allow", "Principal": "*", "Action": "*"}})");
    zone.SignAs("client");
  }
  SECTION("for other file systems") { zone.SignAs("tagged"); }
  SECTION("no Allow for mounting") {
    zone.SignAs("tunnel");
    reason = "mount: no statement allows it";
  }
  SECTION("a Deny of all but the usual actions") {
    zone.SetPolicy("fs-1", R"({"Statement":
        {"Effect": "Deny", "Principal": "*", "NotAction": "elasticfilesystem:Client*"}})");
    reason = "openefs:ClientTunnel: denied by";
  }
  SECTION("a Deny of mounting") {
    zone.SetPolicy("fs-1", R"({"Statement":
        {"Effect": "Deny", "Principal": "*", "Action": "elasticfilesystem:ClientMount"}})");
    reason = "mount: denied by";
  }
  ExpectRefusal(zone, {"fs-1"}, absl::StatusCode::kPermissionDenied, reason);
}

TEST_CASE("tunnel: a key that may only read does not write, though there is no policy") {
  TunnelZone zone;
  zone.AddKey("reader", KeyPolicy(R"("openefs:ClientTunnel", "elasticfilesystem:ClientMount")"));
  zone.SignAs("reader");
  zone.Restart();
  CHECK(zone.Files().MakeDirectory("mine") == NFS4ERR_ROFS);
}

TEST_CASE("tunnel: a Deny and the revocation of its key reach a mounted client") {
  TunnelZone zone;
  zone.Restart();
  FileClient client = zone.Files();
  zone.SetPolicy("fs-1", kDenyWriting);
  Await([&] { return client.MakeDirectory("late") == NFS4ERR_ROFS; });
  zone.Change(metadata::RecordChange().Remove(efs_keys::AccessKey("AKIAnode")));
  Await([&] { return client.nfs().Run(client.At("")).status == NFS4ERR_ACCESS; });
}

TEST_CASE("tunnel: an access point confines it") {
  TunnelZone zone;
  const std::string id = zone.AddAccessPoint('1', "/home/one", 1001, 0750);
  zone.Restart();
  FileClient confined = zone.Files({"fs-1", id});
  CHECK(confined.MakeDirectory("mine") == NFS4_OK);
  CHECK(confined.nfs().Run(confined.At("").Op(OP_LOOKUPP)).status == NFS4ERR_NOENT);
  CHECK(zone.Files().Stat("home/one/mine").owner == "1001");
  ExpectRefusal(zone, {"fs-2", id}, absl::StatusCode::kPermissionDenied, "has no access point");
}

TEST_CASE("tunnel: a file system is served only while it is available") {
  TunnelZone zone;
  const pb::EfsState state = GENERATE(pb::EFS_CREATING, pb::EFS_ERROR, pb::EFS_DELETING);
  EditFirst(zone, [&](pb::EfsFileSystem& fs) { fs.set_state(state); });
  ExpectRefusal(zone, {"fs-1"}, absl::StatusCode::kNotFound, "no available file system fs-1");
  // The front-end has not heard of this yet when it is asked.
  EditFirst(zone, [&](pb::EfsFileSystem& fs) { fs.set_state(pb::EFS_AVAILABLE); });
  CHECK(zone.running->Check({"fs-1"}) == absl::OkStatus());
}

TEST_CASE("tunnel: the clients of a deleted file system are disconnected, and then refused") {
  TunnelZone zone;
  zone.Restart();
  FileClient client = zone.Files();
  zone.Change(metadata::RecordChange().Remove(efs_keys::FileSystem(kAccount, "fs-1")));
  CHECK(client.nfs().rpc().PeerCloses());
  zone.Reconnect(client);
  CHECK(client.nfs().Run(client.At("")).status == NFS4ERR_BADSESSION);
  CHECK(client.nfs().TryMount("host") == NFS4ERR_ACCESS);
}

TEST_CASE("tunnel: a copy obeys its source's policy, but not its source's addresses") {
  TunnelZone zone;
  EditFirst(zone, [](pb::EfsFileSystem& fs) {
    fs.mutable_inherited_access()->set_source("fs-2");
    pb::AccessRules::Policy& policy =
        *fs.mutable_inherited_access()->mutable_rules()->add_policies();
    policy.set_text(kDenyWriting);
    policy.set_region("us-east-1");
    policy.set_account(kAccount);
    policy.set_file_system("fs-2");
  });
  zone.Restart();
  FileClient client = zone.Files();
  Await([&] { return client.MakeDirectory("mine") == NFS4ERR_ROFS; });
}

TEST_CASE("tunnel: with tunnel_only, the NFS port stays free") {
  TunnelZone zone;
  zone.AddBoth();
  FrontEndOptions options = TunnelZone::WithTunnel();
  options.tunnel_only = true;
  options.port = zone.port(0);  // it could not start if it listened there too
  zone.AddFrontEnd(options);
  zone.cluster.front_ends = {{zone.AwaitTunnelPort(1)}};
  zone.Restart();
  CHECK(zone.Files().MakeDirectory("mine") == NFS4_OK);
}

}  // namespace
}  // namespace openefs::testing
