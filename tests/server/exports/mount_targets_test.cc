// Mount targets, as the API makes them, at front-ends: an address is a file system.
#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <string>

#include "tests/server/support/efs_zone.h"
#include "tests/server/support/nfs_client.h"
#include "tests/server/support/proxy_header.h"

namespace openefs::testing {
namespace {

using namespace nfs4;

bool Accepts(uint16_t port, const std::string& address) {
  sockaddr_in to = {};
  to.sin_family = AF_INET;
  to.sin_port = htons(port);
  REQUIRE(::inet_pton(AF_INET, address.c_str(), &to.sin_addr) == 1);
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const bool connected = ::connect(socket, reinterpret_cast<sockaddr*>(&to), sizeof to) == 0;
  ::close(socket);
  return connected;
}

std::string RootHandle(NfsClient& client) {
  CompoundReply reply = client.Run(client.InSession().PutRootFh().GetFh());
  REQUIRE(reply.status == NFS4_OK);
  reply.SkipTo(OP_GETFH);
  return std::string(reply.results.Opaque(NFS4_FHSIZE));
}

// so_major_id and eir_server_scope.
std::string ServerOwner(NfsClient& client) {
  CompoundReply reply = client.Run(client.ExchangeId("somebody", 1));
  REQUIRE(reply.Next(OP_EXCHANGE_ID) == NFS4_OK);
  reply.results.U64();
  for (int i = 0; i < 3; ++i) reply.results.U32();
  reply.results.U64();
  const std::string major(reply.results.Opaque(NFS4_OPAQUE_LIMIT));
  return major + std::string(reply.results.Opaque(NFS4_OPAQUE_LIMIT));
}

nfsstat4 MakeDirectory(NfsClient& client, const std::string& name) {
  return client.Run(client.InSession().PutRootFh().MakeDirectory(name)).status;
}
nfsstat4 Find(NfsClient& client, const std::string& name) {
  return client.Run(client.InSession().PutRootFh().Lookup(name)).status;
}

TEST_CASE("two mount targets are two servers with a file system each") {
  EfsZone zone(2);
  zone.AddBoth();
  NfsClient one(zone.port(), kFirst);
  NfsClient two(zone.port(), kSecond);
  CHECK(ServerOwner(one) != ServerOwner(two));
  one.Mount("the same owner");
  two.Mount("the same owner");
  CHECK(MakeDirectory(one, "mine") == NFS4_OK);
  CHECK(Find(one, "mine") == NFS4_OK);
  CHECK(Find(two, "mine") == NFS4ERR_NOENT);
  const std::string root = RootHandle(one);
  CHECK(two.Run(two.InSession().PutFh(root)).status == NFS4ERR_STALE);
  // The other front-end of the zone is the same server.
  Await([&] { return Accepts(zone.port(1), kFirst); });
  one.Reconnect(zone.port(1), kFirst);
  CHECK(Find(one, "mine") == NFS4_OK);
  CHECK(one.Run(one.InSession().PutFh(root)).status == NFS4_OK);
}

TEST_CASE("nothing that names a client or session of one mount target is of use at another") {
  EfsZone zone(2);
  zone.AddBoth();
  NfsClient one(zone.port(), kFirst);
  one.Mount();
  // At the front-end that knows the session, and at one that has to ask.
  const size_t front_end = GENERATE(0, 1);
  Await([&] { return Accepts(zone.port(front_end), kSecond); });
  NfsClient two(zone.port(front_end), kSecond);
  two.client_id = one.client_id;
  two.create_sequence_id = one.create_sequence_id;
  two.session_id = one.session_id;
  two.sequence_ids = one.sequence_ids;
  const auto with_session = [&](uint32_t opcode, bool binds) {
    Compound compound;
    compound.Op(opcode, [&](xdr::Writer& writer) {
      writer.FixedOpaque(one.session_id);
      if (binds) writer.U32(CDFC4_FORE);
      if (binds) writer.Bool(false);
    });
    return two.Run(compound).status;
  };
  CHECK(two.Run(two.InSession().PutRootFh()).status == NFS4ERR_BADSESSION);
  CHECK(with_session(OP_BIND_CONN_TO_SESSION, true) == NFS4ERR_BADSESSION);
  CHECK(with_session(OP_DESTROY_SESSION, false) == NFS4ERR_BADSESSION);
  CHECK(two.Run(two.CreateSession()).status == NFS4ERR_STALE_CLIENTID);
  Compound destroy;
  destroy.Op(OP_DESTROY_CLIENTID, [&](xdr::Writer& writer) { writer.U64(one.client_id); });
  CHECK(two.Run(destroy).status == NFS4ERR_STALE_CLIENTID);

  CHECK(one.Run(one.InSession().PutRootFh()).status == NFS4_OK);
  CHECK(one.Run(destroy).status == NFS4ERR_CLIENTID_BUSY);
}

TEST_CASE("a mount target that is deleted takes its connections along, and no others") {
  EfsZone zone;
  zone.AddBoth();
  NfsClient one(zone.port(), kFirst);
  NfsClient two(zone.port(), kSecond);
  one.Mount();
  two.Mount();
  zone.Remove(kFirst);
  CHECK(one.rpc().PeerCloses());
  Await([&] { return !Accepts(zone.port(), kFirst); });
  CHECK(MakeDirectory(two, "d") == NFS4_OK);

  // The address goes to another file system.
  zone.Add("fs-2", kFirst);
  Await([&] { return zone.IsAvailable(kFirst); });
  one.Reconnect(zone.port(), kFirst);
  CHECK(one.Run(one.InSession().PutRootFh()).status == NFS4ERR_BADSESSION);
  one.Mount("anew");
  CHECK(Find(one, "d") == NFS4_OK);

  // Without the record of the file system there is nothing to export either.
  zone.Change(metadata::RecordChange().Remove(efs_keys::FileSystem(kAccount, "fs-2")));
  CHECK(two.rpc().PeerCloses());
}

TEST_CASE("a front-end that starts serves the mount targets there are, those of its zone") {
  EfsZone zone;
  zone.Add("fs-1", "127.0.8.1", "az-b");
  zone.Add("fs-1", "192.0.2.1");  // RFC 5737: no host has it
  zone.AddBoth();
  zone.AddFrontEnd();
  Await([&] { return Accepts(zone.port(1), kFirst) && Accepts(zone.port(1), kSecond); });
  CHECK_FALSE(Accepts(zone.port(), "127.0.8.1"));
  CHECK_FALSE(zone.IsAvailable("127.0.8.1"));
  CHECK_FALSE(zone.IsAvailable("192.0.2.1"));
}

TEST_CASE("a configured address serves the oldest file system until it is a mount target") {
  EfsZone zone;
  NfsClient client(zone.port());
  client.Mount();
  const std::string oldest = RootHandle(client);
  zone.AddBoth();
  NfsClient one(zone.port(), kFirst);
  one.Mount("by the mount target");
  const bool first_is_oldest = RootHandle(one) == oldest;
  // The same file system by two addresses is one server.
  CHECK((ServerOwner(one) == ServerOwner(client)) == first_is_oldest);

  zone.Add(first_is_oldest ? "fs-2" : "fs-1", "127.0.0.1");
  CHECK(client.rpc().PeerCloses());
  client.Reconnect(zone.port());
  client.Mount("anew");
  CHECK(RootHandle(client) != oldest);
  Await([&] { return zone.IsAvailable("127.0.0.1"); });

  zone.Remove("127.0.0.1");
  CHECK(client.rpc().PeerCloses());
  client.Reconnect(zone.port());
  client.Mount("back");
  CHECK(RootHandle(client) == oldest);
}

TEST_CASE("a file system of the API is served once its record says which one it is") {
  EfsZone zone(0);
  const auto set_id = [&](const std::string& name, uint64_t fs_id) {
    zone.Edit<pb::EfsFileSystem>(efs_keys::FileSystem(kAccount, name),
                                 [&](pb::EfsFileSystem& fs) { fs.set_fs_id(fs_id); });
  };
  pb::Operation get;
  get.mutable_get_cluster_state();
  const pb::ClusterState cluster =
      zone.metadata->RunOne(kSystemGroup, get).cluster_state();  // with the engine's ids
  for (const pb::FileSystem& each : cluster.file_systems()) set_id(each.name(), 0);
  zone.AddFrontEnd();
  const auto serves = [&] {
    RpcClient rpc(zone.port());
    return rpc.SendRecord(rpc.Call(kNfsProgram, kNfsVersion, 0, "")) &&
           rpc.ReceiveRecord().has_value();
  };
  CHECK_FALSE(serves());  // nobody knows yet how it is encrypted
  for (const pb::FileSystem& each : cluster.file_systems()) set_id(each.name(), each.fs_id());
  Await(serves);
}

TEST_CASE("a new first file system is not served before the front-end has looked for its record") {
  LocalServer server(1, {});
  std::atomic<int> states{0};
  server.metadata->SetFate(
      [&](const pb::SegmentRequest& request) {
        if (!request.operations(0).has_get_cluster_state()) return LocalMetadata::Fate::kRefuse;
        ++states;
        return LocalMetadata::Fate::kServe;
      },
      /*of_all=*/true);
  pb::Operation create;
  create.mutable_create_file_system()->set_name("fs-1");
  create.mutable_create_file_system()->add_groups(kFirstNamespaceGroup);
  REQUIRE(server.metadata->RunOne(kSystemGroup, create).error() == pb::FS_OK);
  Await([&, before = states.load()] { return states >= before + 2; });
  const auto serves = [&] {
    RpcClient rpc(server.port());
    return rpc.SendRecord(rpc.Call(kNfsProgram, kNfsVersion, 0, "")) &&
           rpc.ReceiveRecord().has_value();
  };
  CHECK_FALSE(serves());
  server.metadata->SetFate(nullptr);
  Await(serves);
}

TEST_CASE("a balancer passes on clients of addresses that only it has") {
  EfsZone zone(0);
  pb::EfsNetwork network;
  network.add_subnets()->set_cidr("192.0.2.0/24");  // RFC 5737: no host has its addresses
  zone.Change(metadata::RecordChange().Put(efs_keys::Network(), network.SerializeAsString()));
  zone.Add("fs-1", "192.0.2.11");
  nfs4::FrontEndOptions options = EfsZone::Options();
  options.proxy_protocol_from = {*IpRange::Parse("127.0.0.1")};
  zone.AddFrontEnd(options);
  Await([&] { return zone.IsAvailable("192.0.2.11"); });

  pb::EfsSecurityGroup group;
  group.set_id("sg-1");
  pb::EfsSecurityGroup::Rule& rule = *group.add_ingress();
  rule.set_protocol("-1");
  rule.add_cidrs("198.51.100.0/24");
  zone.Change(metadata::RecordChange().Put(efs_keys::SecurityGroup(kAccount, "sg-1"),
                                           group.SerializeAsString()));
  zone.Add("fs-2", "192.0.2.12");
  zone.Edit<pb::EfsMountTarget>(EfsZone::KeyAt("192.0.2.12"), [](pb::EfsMountTarget& target) {
    target.add_security_groups("sg-1");
  });
  const auto lets_in = [&](const std::string& client, const std::string& address) {
    RpcClient rpc(zone.port());
    rpc.SendBytes(ProxiedFrom(client, address));
    return rpc.SendRecord(rpc.Call(kNfsProgram, kNfsVersion, 0, "")) &&
           rpc.ReceiveRecord().has_value();
  };
  Await([&] { return lets_in("198.51.100.7", "192.0.2.12"); });
  CHECK_FALSE(lets_in("203.0.113.7", "192.0.2.12"));
  CHECK(lets_in("203.0.113.7", "192.0.2.11"));
  CHECK_FALSE(lets_in("198.51.100.7", "192.0.2.200"));  // nobody's
  CHECK(lets_in("198.51.100.7", "10.0.9.9"));           // the balancer's own: the first file system

  NfsClient one(zone.port());
  NfsClient two(zone.port());
  one.rpc().SendBytes(ProxiedFrom("198.51.100.7", "192.0.2.11"));
  two.rpc().SendBytes(ProxiedFrom("198.51.100.7", "192.0.2.12"));
  one.Mount();
  two.Mount();
  CHECK(MakeDirectory(one, "mine") == NFS4_OK);
  CHECK(Find(two, "mine") == NFS4ERR_NOENT);
}

TEST_CASE("behind a balancer, the source port in its header counts") {
  EfsZone zone(0);
  zone.Add("fs-1", "192.0.2.11");
  zone.Edit<pb::EfsFileSystem>(efs_keys::FileSystem(kAccount, "fs-1"), [](pb::EfsFileSystem& fs) {
    fs.set_source_ports(pb::EfsFileSystem::PRIVILEGED_PORTS);
  });
  nfs4::FrontEndOptions options = EfsZone::Options();
  options.proxy_protocol_from = {*IpRange::Parse("127.0.0.1")};
  zone.AddFrontEnd(options);
  Await([&] { return zone.IsAvailable("192.0.2.11"); });
  const auto exchange_id_from = [&](uint16_t port) {
    NfsClient client(zone.port());
    client.rpc().SendBytes(ProxiedFrom("198.51.100.7", "192.0.2.11", "", port));
    return client.TryMount("client " + std::to_string(port));
  };
  CHECK(exchange_id_from(1023) == NFS4_OK);
  CHECK(exchange_id_from(1024) == NFS4ERR_ACCESS);
  CHECK(exchange_id_from(0x8001) == NFS4ERR_ACCESS);
  CHECK(exchange_id_from(0) == NFS4ERR_ACCESS);
}

TEST_CASE("who listens on all addresses exports nothing at those that wait for a mount target") {
  EfsZone zone(0);
  pb::EfsNetwork network;
  network.set_region("us-east-1");
  network.add_subnets()->set_cidr("127.0.7.0/28");
  zone.Change(metadata::RecordChange().Put(efs_keys::Network(), network.SerializeAsString()));
  nfs4::FrontEndOptions options = EfsZone::Options();
  options.listen = {"0.0.0.0"};
  zone.AddFrontEnd(options);
  const auto serves = [&](const std::string& address) {
    RpcClient rpc(zone.port(), address);
    return rpc.SendRecord(rpc.Call(kNfsProgram, kNfsVersion, 0, "")) &&
           rpc.ReceiveRecord().has_value();
  };
  CHECK(serves("127.0.0.1"));
  CHECK(serves("127.0.7.3"));  // of the subnet, but never a mount target's
  CHECK_FALSE(serves("127.0.7.4"));
  zone.Add("fs-2", "127.0.7.4");
  Await([&] { return serves("127.0.7.4"); });
  zone.Remove("127.0.7.4");
  Await([&] { return !serves("127.0.7.4"); });
}

}  // namespace
}  // namespace openefs::testing
