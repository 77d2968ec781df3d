// Mounts as efs-utils makes them: over TLS, with an identity and through access points; and what
// policies and security groups make of them.
#include <atomic>
#include <catch2/catch.hpp>
#include <csignal>
#include <string>
#include <vector>

#include "common/metrics/metrics.h"
#include "metadata/secrets/access_secret.h"
#include "metadata/secrets/cluster_authority.h"
#include "tests/server/support/efs_certificate.h"
#include "tests/server/support/efs_zone.h"
#include "tests/server/support/file_client.h"
#include "tests/server/support/tls_context.h"

namespace openefs::testing {
namespace {

using namespace nfs4;

constexpr char kHost[] = "fs-1.efs.us-east-1.amazonaws.com";

nfsstat4 Find(NfsClient& client, const std::string& name) {
  return client.Run(client.InSession().PutRootFh().Lookup(name)).status;
}

int64_t NowS() { return SystemClock::Get()->WallMs() / 1000; }

// Of fs-1, whose mount target is kFirst.
EfsMount Mount(const std::string& access_point = "", const std::string& user = "") {
  EfsMount mount;
  mount.file_system = "fs-1";
  mount.access_point = access_point;
  mount.access_key = user.empty() ? "" : "AKIA" + user;
  mount.secret = "secret of " + user;
  mount.now_s = NowS();
  return mount;
}

struct SecureZone : EfsZone {
  explicit SecureZone(size_t front_ends = 1) : EfsZone(front_ends) {
    ::signal(SIGPIPE, SIG_IGN);  // as tls::ServerContext asks for
    AddNetwork();
    AddBoth();
    metadata::RecordStore records(metadata.get());
    const auto made = metadata::ClusterAuthority(records, nullptr);
    REQUIRE(made.ok());
    authority = made->certificate;
    for (size_t i = 0; i < front_ends; ++i) {
      Await([&] { return HasTls(i); });
    }
  }

  bool HasTls(size_t front_end) const {
    const TlsContextPtr context = MakeTlsContext(authority);
    RpcClient client(port(front_end));
    return client.StartTls(context.get(), kHost);
  }

  static std::string NewHost() {
    static std::atomic<int> hosts = 0;
    return "host " + std::to_string(++hosts);
  }
  NfsClient Arrive(const EfsMount& mount, size_t front_end = 0) const {
    const TlsContextPtr context = MakeTlsContext(authority);
    ShowCertificate(context.get(), MakeEfsCertificate(mount));
    NfsClient client(port(front_end), kFirst);
    REQUIRE(client.rpc().StartTls(context.get(), kHost));
    return client;
  }
  NfsClient Connect(const EfsMount& mount, size_t front_end = 0,
                    const std::string& host = NewHost()) const {
    NfsClient client = Arrive(mount, front_end);
    client.Mount(host);
    return client;
  }
  FileClient Files(const EfsMount& mount, const std::string& host = NewHost()) const {
    return FileClient(Connect(mount, 0, host));
  }
  // What a client hears that mounts.
  nfsstat4 Root(const EfsMount& mount, size_t front_end = 0) const {
    NfsClient client = Arrive(mount, front_end);
    // The policy may change in the middle of it.
    if (const nfsstat4 status = client.TryMount(NewHost()); status != NFS4_OK) return status;
    return client.Run(client.InSession().PutRootFh().GetFh()).status;
  }

  FileClient Clear() const {
    NfsClient client(port(), kFirst);
    client.Mount("in clear text");
    return FileClient(std::move(client));
  }

  std::string authority;
};

TEST_CASE("two access points, one client: two people, each in a directory of his own") {
  SecureZone zone;
  const std::string first = zone.AddAccessPoint('1', "/home/one", 1001, 0750);
  const std::string second = zone.AddAccessPoint('2', "/home/two", 2001, 0700);
  FileClient one = zone.Files(Mount(first), "one host");
  FileClient two = zone.Files(Mount(second), "one host");
  CHECK(one.nfs().client_id != two.nfs().client_id);
  CHECK(one.MakeDirectory("mine") == NFS4_OK);
  CHECK(two.MakeDirectory("also mine") == NFS4_OK);
  CHECK(one.Stat("mine").owner == "1001");
  CHECK(two.Stat("also mine").owner == "2001");
  CHECK(one.List("", 4096).names == std::vector<std::string>{"mine"});
  CHECK(one.MakeDirectory("mine/below") == NFS4_OK);
  const auto up = one.nfs().Run(one.At("").Op(OP_LOOKUPP));
  CHECK(up.status == NFS4ERR_NOENT);

  // The file system as a whole shows what was made for them, and by whom.
  FileClient all = zone.Clear();
  CHECK(all.Stat("home").owner == "0");
  CHECK(all.Stat("home").mode == 0755);
  CHECK(all.Stat("home/one").owner == "1001");
  CHECK(all.Stat("home/one").mode == 0750);
  CHECK(all.Stat("home/two/also mine").owner == "2001");
}

TEST_CASE("two tunnels of one host are two clients, also after a failover") {
  SecureZone zone(2);
  const EfsMount mount = Mount(zone.AddAccessPoint('1', "/volume", 1001, 0750));
  const NfsClient first = zone.Connect(mount, 0, "node");
  NfsClient second = zone.Connect(mount, 0, "node");
  CHECK(first.client_id != second.client_id);
  const auto exchange_id = [](NfsClient& client) {
    CompoundReply reply = client.Run(client.ExchangeId("node", 1));
    REQUIRE(reply.Next(OP_EXCHANGE_ID) == NFS4_OK);
    return reply.results.U64();
  };
  CHECK(exchange_id(second) == second.client_id);

  // Each of these connections shows a new certificate to the other front-end.
  for (const Compound& request : {second.InSession().PutRootFh(), second.CreateSession()}) {
    NfsClient reconnected = zone.Arrive(mount, 1);
    CHECK(reconnected.Run(request).status == NFS4_OK);
    CHECK(exchange_id(reconnected) == second.client_id);
  }
}

TEST_CASE("damaged records let no client in", "[text]") {
  SecureZone zone;
  zone.AddKey("ann");
  Await([&] { return zone.Root(Mount("", "ann")) == NFS4_OK; });
  zone.Edit<pb::EfsAccessKey>(efs_keys::AccessKey("AKIAann"),
                              [](pb::EfsAccessKey& key) { key.set_user("j\xf6rg"); });
  CHECK(zone.Root(Mount("", "ann")) == NFS4ERR_ACCESS);
  CHECK(zone.Root(Mount()) == NFS4_OK);
  zone.Change(metadata::RecordChange().Put(efs_keys::Network(), "\xff"));
  Await([&] { return zone.Root(Mount()) == NFS4ERR_ACCESS; });
}

TEST_CASE("the root of an access point is made when it is missing, and only then") {
  SecureZone zone(2);
  FileClient all = zone.Clear();
  REQUIRE(all.MakeDirectory("there") == NFS4_OK);
  const uint32_t mode = all.Stat("there").mode;
  CHECK(zone.Root(Mount(zone.AddAccessPoint('1', "/there", 1001, 0700))) == NFS4_OK);
  CHECK(all.Stat("there").mode == mode);
  CHECK(all.Stat("there").owner == "0");
  const std::string without = zone.AddAccessPoint('2', "/missing", 1001, std::nullopt);
  CHECK(zone.Root(Mount(without)) == NFS4ERR_ACCESS);
  CHECK(all.Stat("missing").status == NFS4ERR_NOENT);
  REQUIRE(all.MakeSymlink("/there", "link") == NFS4_OK);
  CHECK(zone.Root(Mount(zone.AddAccessPoint('3', "/link", 1001, 0700))) == NFS4ERR_ACCESS);

  // Two front-ends at once make one.
  const std::string both = zone.AddAccessPoint('4', "/a/b/c/d", 1001, 0700);
  std::thread other([&] { (void)zone.Connect(Mount(both), 1); });
  CHECK(zone.Root(Mount(both)) == NFS4_OK);
  other.join();
  CHECK(all.Stat("a/b/c/d").owner == "1001");
  CHECK(all.List("a/b/c", 4096).names.size() == 1);
}

TEST_CASE("who has mounted through an access point is cut off when it is deleted") {
  SecureZone zone;
  const std::string id = zone.AddAccessPoint('1', "/home", 1001, 0700);
  FileClient client = zone.Files(Mount(id));
  zone.Change(metadata::RecordChange()
                  .Remove(efs_keys::AccessPoint(kAccount, id))
                  .Put(efs_keys::AccessPointDeletions(id), id));
  CHECK(zone.Root(Mount(id)) == NFS4ERR_ACCESS);
  CHECK(client.nfs().rpc().PeerCloses());
}

TEST_CASE("an access point has an address of its own, in clear text and over TLS") {
  SecureZone zone;
  const std::string own = "127.0.7.3";
  const std::string id = zone.AddAccessPoint('1', "/home/one", 1001, 0750);
  const std::string other = zone.AddAccessPoint('2', "/home/two", 2001, 0750);
  zone.AddFor(id, own);
  NfsClient client(zone.port(), own);
  client.Mount("in clear text");
  FileClient one(std::move(client));
  CHECK(one.MakeDirectory("mine") == NFS4_OK);
  CHECK(one.Stat("mine").owner == "1001");
  CHECK(one.nfs().Run(one.At("").Op(OP_LOOKUPP)).status == NFS4ERR_NOENT);
  CHECK(zone.Clear().Stat("home/one/mine").owner == "1001");

  const auto mounts = [&](const EfsMount& mount) {
    const TlsContextPtr context = MakeTlsContext(zone.authority);
    ShowCertificate(context.get(), MakeEfsCertificate(mount));
    NfsClient secure(zone.port(), own);
    REQUIRE(secure.rpc().StartTls(context.get(), kHost));
    const nfsstat4 mounted = secure.TryMount(SecureZone::NewHost());
    return mounted != NFS4_OK ? mounted : Find(secure, "mine");
  };
  CHECK(mounts(Mount(id)) == NFS4_OK);
  CHECK(mounts(Mount()) == NFS4_OK);  // whoever asks for the whole file system
  CHECK(mounts(Mount(other)) == NFS4ERR_ACCESS);

  // The address becomes another one's.
  zone.Edit<pb::EfsMountTarget>(
      EfsZone::KeyAt(own), [&](pb::EfsMountTarget& target) { target.set_access_point(other); });
  CHECK(one.nfs().rpc().PeerCloses());
}

TEST_CASE("certificates that do not hold mount nothing") {
  SecureZone zone;
  zone.AddKey("alice");
  zone.AddKey("gone", "", true);
  Await([&] { return zone.Root(Mount("", "alice")) == NFS4_OK; });
  CHECK(zone.Root(Mount()) == NFS4_OK);
  EfsMount mount = Mount("", "alice");
  SECTION("another secret") { mount.secret = "guess"; }
  SECTION("an old signature") { mount.signed_s = NowS() - 25 * 3600; }
  SECTION("another region") { mount.region = "eu-west-1"; }
  SECTION("another file system") { mount.file_system = "fs-2"; }
  SECTION("an unknown key") { mount = Mount("", "nobody"); }
  SECTION("a disabled key") { mount = Mount("", "gone"); }
  SECTION("an unknown access point") { mount.access_point = "fsap-0123456789abcdef0"; }
  const metrics::Counter& refused =
      metrics::GetCounter("openefs_nfs_mounts_total", "", {{"result", "refused"}});
  const uint64_t before = refused.Value();
  CHECK(zone.Root(mount) == NFS4ERR_ACCESS);
  CHECK(refused.Value() == before + 1);
}

TEST_CASE("front-ends with the root key know who signs with a sealed secret") {
  SecureZone zone;
  FrontEndOptions options = EfsZone::Options();
  options.root_key = std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, 'r'));
  zone.AddFrontEnd(options);
  Await([&] { return zone.HasTls(1); });
  pb::EfsAccessKey key;
  key.set_id("AKIAalice");
  key.set_account(kAccount);
  key.set_user("alice");
  metadata::PutSecret(options.root_key.get(), "secret of alice", &key);
  zone.Change(metadata::RecordChange().Put(efs_keys::AccessKey(key.id()), key.SerializeAsString()));
  Await([&] { return zone.Root(Mount("", "alice"), 1) == NFS4_OK; });
  CHECK(zone.Root(Mount("", "alice"), 0) == NFS4ERR_ACCESS);
}

TEST_CASE("a certificate that says nothing about EFS, or none, is that of nobody in particular") {
  SecureZone zone;
  EfsMount mount = Mount();
  mount.extensions = "subjectKeyIdentifier = hash\n";
  CHECK(zone.Root(mount) == NFS4_OK);
  const TlsContextPtr context = MakeTlsContext(zone.authority);
  NfsClient client(zone.port(), kFirst);
  REQUIRE(client.rpc().StartTls(context.get(), kHost));
  client.Mount();
  CHECK(client.Run(client.InSession().PutRootFh()).status == NFS4_OK);
}

// Lets everybody do this, under the condition.
std::string Allow(const std::string& actions, const std::string& condition = "{}") {
  return R"({"Statement": {"Effect": "Allow", "Principal": "*", "Action": [)" + actions +
         R"(], "Condition": )" + condition + "}}";
}
constexpr char kMount[] = R"("elasticfilesystem:ClientMount")";
constexpr char kAll[] = R"("elasticfilesystem:Client*")";

TEST_CASE("policies of the file system reach those who have mounted it") {
  SecureZone zone;
  FileClient client = zone.Clear();
  REQUIRE(client.MakeDirectory("d") == NFS4_OK);
  int tries = 0;  // each has a name of its own: the policy may come before one could be removed
  const auto becomes = [&](nfsstat4 status) {
    Await([&] { return client.MakeDirectory(std::to_string(++tries)) == status; });
  };
  zone.SetPolicy("fs-1", Allow(kMount));
  becomes(NFS4ERR_ROFS);
  CHECK(client.Stat("d").status == NFS4_OK);
  zone.SetPolicy("fs-1", Allow(std::string(kMount) + R"(, "elasticfilesystem:ClientWrite")"));
  becomes(NFS4ERR_ACCESS);  // user 0 is nobody
  CHECK(client.Stat("d").status == NFS4_OK);
  zone.SetPolicy("fs-1", Allow(kAll, R"({"Bool": {"aws:SecureTransport": "true"}})"));
  Await([&] { return client.Stat("d").status == NFS4ERR_ACCESS; });
  FileClient secure = zone.Files(Mount());
  CHECK(secure.MakeDirectory("over TLS") == NFS4_OK);
  zone.SetPolicy("fs-1", "");
  becomes(NFS4_OK);
}

TEST_CASE("a front-end that starts has TLS and the policies before anybody is served") {
  SecureZone zone;
  zone.SetPolicy("fs-1", Allow(kMount));
  zone.SetPolicy("fs-2", Allow(kMount));  // one of them is the oldest
  for (size_t i = 1; i < 4; ++i) {
    zone.AddFrontEnd();
    NfsClient client(zone.port(i));  // not by a mount target
    client.Mount(SecureZone::NewHost());
    CHECK(FileClient(std::move(client)).MakeDirectory("d") == NFS4ERR_ROFS);
    CHECK(zone.HasTls(i));
  }
}

TEST_CASE("policies say what a user may do, and through which access point") {
  SecureZone zone;
  const std::string point = zone.AddAccessPoint('1', "/home", 1001, 0700);
  const std::string arn =
      "arn:aws:elasticfilesystem:us-east-1:" + kAccount + ":access-point/" + point;
  zone.SetPolicy("fs-1", Allow(kAll, R"({"StringEquals": {"elasticfilesystem:AccessPointArn": ")" +
                                         arn + "\"}}"));
  zone.AddKey("admin");
  zone.AddKey("reader", R"({"Statement": {"Effect": "Allow", "Resource": "*", "Action": )" +
                            std::string(kMount) + "}}");
  Await([&] { return zone.Root(Mount()) == NFS4ERR_ACCESS; });
  CHECK(zone.Root(Mount(point)) == NFS4_OK);
  // Keys that were made a moment ago are known half a second later.
  for (const char* user : {"admin", "reader"}) {
    Await([&] { return zone.Root(Mount("", user)) == NFS4_OK; });
  }
  FileClient admin = zone.Files(Mount("", "admin"));
  CHECK(admin.MakeDirectory("d") == NFS4_OK);
  FileClient reader = zone.Files(Mount("", "reader"));
  CHECK(reader.Stat("d").status == NFS4_OK);
  CHECK(reader.MakeDirectory("e") == NFS4ERR_ROFS);
  // Without its key a connection has no rights any more.
  zone.Change(metadata::RecordChange().Remove(efs_keys::AccessKey("AKIAadmin")));
  Await([&] { return admin.Stat("d").status == NFS4ERR_ACCESS; });
}

TEST_CASE("a mount follows the role of its key and the tags of its file system") {
  SecureZone zone;
  zone.SetPolicy("fs-1", Allow(kAll, R"({"Null": {"aws:ResourceTag/closed": "true"},
      "ArnLike": {"aws:PrincipalArn": "arn:aws:iam::*:role/web"}})"));
  zone.AddKey("web", R"({"Statement": []})");
  Await([&] { return zone.Root(Mount()) == NFS4ERR_ACCESS; });
  CHECK(zone.Root(Mount("", "web")) == NFS4ERR_ACCESS);
  zone.Edit<pb::EfsAccessKey>(efs_keys::AccessKey("AKIAweb"),
                              [](auto& key) { key.set_role("web"); });
  Await([&] { return zone.Root(Mount("", "web")) == NFS4_OK; });
  FileClient client = zone.Files(Mount("", "web"));
  CHECK(client.MakeDirectory("d") == NFS4_OK);
  zone.Edit<pb::EfsFileSystem>(efs_keys::FileSystem(kAccount, "fs-1"),
                               [](auto& fs) { fs.add_tags()->set_key("closed"); });
  Await([&] { return client.Stat("d").status == NFS4ERR_ACCESS; });
}

TEST_CASE("nothing is made for somebody who may not mount") {
  SecureZone zone;
  const std::string point = zone.AddAccessPoint('1', "/home", 1001, 0700);
  FileClient client = zone.Clear();
  zone.SetPolicy("fs-1", Allow(kAll, R"({"Bool": {"aws:SecureTransport": "false"}})"));
  Await([&] { return zone.Root(Mount()) == NFS4ERR_ACCESS; });
  NfsClient refused = zone.Arrive(Mount(point));
  const auto asks = [&] { return refused.Run(refused.ExchangeId("refused", 1)).status; };
  CHECK(asks() == NFS4ERR_ACCESS);
  CHECK(client.Stat("home").status == NFS4ERR_NOENT);
  // Nor does he get anything else when the policy is gone: he has to come again.
  zone.SetPolicy("fs-1", "");
  CHECK(refused.rpc().PeerCloses());
  CHECK(zone.Root(Mount(point)) == NFS4_OK);
}

TEST_CASE("a mount target lets in whom one of its security groups lets in") {
  EfsZone zone;
  zone.AddBoth();
  const auto set_rule = [&](const std::string& cidr, int from, int to) {
    pb::EfsSecurityGroup group;
    group.set_id("sg-1");
    pb::EfsSecurityGroup::Rule& rule = *group.add_ingress();
    rule.set_protocol("tcp");
    rule.set_from_port(from);
    rule.set_to_port(to);
    rule.add_cidrs(cidr);
    zone.Change(metadata::RecordChange().Put(efs_keys::SecurityGroup(kAccount, "sg-1"),
                                             group.SerializeAsString()));
  };
  const auto lets_in = [&] {
    RpcClient client(zone.port(), kFirst);
    return client.SendRecord(client.Call(kNfsProgram, kNfsVersion, 0, "")) &&
           client.ReceiveRecord().has_value();
  };
  CHECK(lets_in());
  NfsClient before(zone.port(), kFirst);
  before.Mount();
  zone.Edit<pb::EfsMountTarget>(EfsZone::KeyAt(kFirst), [](pb::EfsMountTarget& target) {
    target.add_security_groups("sg-1");
    target.add_security_groups("sg-2");
  });
  Await([&] { return !lets_in(); });  // neither of them exists
  set_rule("127.0.0.0/8", 2049, 2049);
  Await(lets_in);
  set_rule("127.0.0.0/8", 22, 22);
  Await([&] { return !lets_in(); });
  set_rule("10.0.0.0/8", 0, 65535);
  set_rule("127.0.0.1/32", zone.port(), zone.port());
  Await(lets_in);
  set_rule("10.0.0.0/8", 0, 65535);
  Await([&] { return !lets_in(); });
  CHECK(before.rpc().PeerCloses());
  // The other mount target has no groups.
  CHECK(NfsClient(zone.port(), kSecond).Run(Compound()).status == NFS4_OK);
}

}  // namespace
}  // namespace openefs::testing
