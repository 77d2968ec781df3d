// What efs-proxy does: it asks on each connection where it leads, and spreads one session's
// requests over those that lead to one place.
#include <catch2/catch.hpp>
#include <optional>
#include <string>

#include "server/rpc/message.h"
#include "tests/server/support/local_server.h"
#include "tests/server/support/nfs_client.h"

namespace openefs::testing {
namespace {

constexpr uint32_t kProgram = 400'123;

// The reply to bind_client_to_partition behind its header.
std::string Bind(RpcClient& client, const std::string& proxy_id = "0123456789abcdef") {
  xdr::Writer arguments;
  arguments.Opaque(proxy_id);
  arguments.Opaque("12345678");
  REQUIRE(client.SendRecord(client.Call(kProgram, 1, 2, BytesOf(arguments))));
  const std::optional<std::string> reply = client.ReceiveRecord();
  REQUIRE(reply.has_value());
  return reply->substr(rpc::kReplyHeaderBytes - 4);
}

}  // namespace

TEST_CASE("efs-proxy hears which connections lead to one front-end") {
  LocalServer server(2);
  RpcClient first(server.port(0));
  RpcClient second(server.port(0));
  RpcClient elsewhere(server.port(1));
  const std::string answer = Bind(first);
  xdr::Reader reader(Buffer::Copy(answer));
  CHECK(reader.U32() == 0);  // SUCCESS
  CHECK(reader.U32() == 3);  // READY
  CHECK(reader.FixedOpaque(64).size() == 64);
  CHECK(reader.I32() == 5);
  CHECK(reader.I32() == 300 * 1024 * 1024);
  CHECK(reader.I32() == 1);
  CHECK(reader.I32() == 1);
  CHECK((reader.ok() && reader.remaining() == 0));
  CHECK(Bind(second) == answer);
  CHECK(Bind(elsewhere) != answer);
  CHECK(Bind(first, std::string(17, 'x')) == std::string("\0\0\0\4", 4));  // GARBAGE_ARGS
}

TEST_CASE("two proxies of one host are two clients also without TLS, and two direct mounts one") {
  LocalServer server;
  const bool is_proxied = GENERATE(false, true);
  const auto exchange_id = [](NfsClient& client) {
    CompoundReply reply = client.Run(client.ExchangeId("host", 1));
    REQUIRE(reply.Next(nfs4::OP_EXCHANGE_ID) == nfs4::NFS4_OK);
    return reply.results.U64();
  };
  NfsClient first(server.port());
  NfsClient second(server.port());
  if (is_proxied) REQUIRE(Bind(first.rpc()) == Bind(second.rpc(), "another proxy"));
  first.Mount("host");
  CHECK((exchange_id(second) != first.client_id) == is_proxied);
  CHECK(exchange_id(first) == first.client_id);
}

TEST_CASE("one session over several connections that take turns") {
  LocalServer server;
  NfsClient client(server.port());
  client.Mount();
  RpcClient others[] = {RpcClient(server.port()), RpcClient(server.port())};
  for (int round = 0; round < 30; ++round) {
    const Compound compound =
        client.InSession(round % 2).PutRootFh().MakeDirectory("directory " + std::to_string(round));
    RpcClient& rpc = round % 3 == 0 ? client.rpc() : others[round % 3 - 1];
    REQUIRE(rpc.SendRecord(
        rpc.Call(nfs4::kNfsProgram, nfs4::kNfsVersion, nfs4::kProcCompound, compound.Build())));
    const std::optional<std::string> record = rpc.ReceiveRecord();
    REQUIRE(record.has_value());
    CHECK(CompoundReply(record->substr(rpc::kReplyHeaderBytes)).status == nfs4::NFS4_OK);
  }
}

}  // namespace openefs::testing
