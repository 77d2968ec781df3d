// Read delegations over TCP: clients that are called back, clients that are silent, and hostile
// ones.
#include <catch2/catch.hpp>
#include <chrono>
#include <set>
#include <string>
#include <thread>

#include "common/hex.h"
#include "server/rpc/callback_routes.h"
#include "tests/server/support/file_client.h"
#include "tests/server/support/local_cluster.h"
#include "tests/server/support/local_server.h"
#include "tests/server/support/minor_two_changes.h"

namespace openefs::testing {
namespace {

using namespace nfs4;

constexpr uint32_t kWantRead = 0x0100;

struct Opened {
  nfsstat4 status = NFS4_OK;
  std::string handle;
  Stateid stateid;
  Stateid delegation;  // empty: none
};

// A client that can be called back.
struct Holder {
  explicit Holder(uint16_t port, const std::string& owner = "holder", uint32_t minor_version = 1)
      : nfs(port) {
    nfs.minor_version = minor_version;
    nfs.session_flags = CREATE_SESSION4_FLAG_CONN_BACK_CHAN;
    nfs.Mount(owner);
  }

  Opened Open(const std::string& name, uint32_t access = OPEN4_SHARE_ACCESS_READ | kWantRead,
              const std::string& handle = "") {
    Compound compound = nfs.InSession();
    handle.empty() ? compound.PutRootFh() : compound.PutFh(handle);
    compound.Op(OP_OPEN, [&](xdr::Writer& writer) {
      writer.U32(0);
      writer.U32(access);
      writer.U32(OPEN4_SHARE_DENY_NONE);
      writer.U64(nfs.client_id);
      writer.Opaque("owner");
      writer.U32(OPEN4_NOCREATE);
      writer.U32(handle.empty() ? CLAIM_NULL : CLAIM_FH);
      if (handle.empty()) writer.Opaque(name);
    });
    CompoundReply reply = nfs.Run(compound.GetFh());
    Opened opened;
    opened.status = reply.status;
    if (opened.status != NFS4_OK) return opened;
    reply.SkipTo(OP_OPEN);
    opened.stateid = reply.results.FixedOpaque(16);
    reply.results.FixedOpaque(4 + 8 + 8 + 4);  // change_info4 and flags
    const uint32_t words = reply.results.ArrayLength(3, 4);
    for (uint32_t i = 0; i < words; ++i) reply.results.U32();
    const uint32_t type = reply.results.U32();
    if (type == OPEN_DELEGATE_READ) {
      opened.delegation = reply.results.FixedOpaque(16);
      for (int i = 0; i < 5; ++i) reply.results.U32();  // recall, nfsace4
    } else if (type == OPEN_DELEGATE_NONE_EXT) {
      if (reply.results.U32() == 1) reply.results.U32();  // why; contention says more
    }
    OPENEFS_CHECK(reply.Next(OP_GETFH) == NFS4_OK);
    opened.handle = reply.results.Opaque(NFS4_FHSIZE);
    return opened;
  }
  // The file is open no more, but for the delegation.
  Opened MustGet(const std::string& name) {
    Opened opened = Open(name);
    REQUIRE(opened.status == NFS4_OK);
    REQUIRE_FALSE(opened.delegation.empty());
    REQUIRE(nfs.Run(nfs.InSession().PutFh(opened.handle).Close(opened.stateid)).status == NFS4_OK);
    return opened;
  }
  nfsstat4 Return(const Opened& opened) {
    const auto stateid = [&](xdr::Writer& writer) { writer.FixedOpaque(opened.delegation); };
    return nfs.Run(nfs.InSession().PutFh(opened.handle).Op(OP_DELEGRETURN, stateid)).status;
  }
  // Of a SEQUENCE alone.
  uint32_t StatusFlags() {
    CompoundReply reply = nfs.Run(nfs.InSession());
    REQUIRE(reply.Next(OP_SEQUENCE) == NFS4_OK);
    reply.results.FixedOpaque(NFS4_SESSIONID_SIZE);
    for (int i = 0; i < 4; ++i) reply.results.U32();
    return reply.results.U32();
  }
  void BindBackChannel() {
    Compound compound;
    compound.Op(OP_BIND_CONN_TO_SESSION, [&](xdr::Writer& writer) {
      writer.FixedOpaque(nfs.session_id);
      writer.U32(CDFC4_FORE_OR_BOTH);  // as Linux does
      writer.Bool(false);
    });
    REQUIRE(nfs.Run(compound).status == NFS4_OK);
  }

  NfsClient nfs;
};

// What a CB_COMPOUND recalls, and in which turn of which slot.
struct Recall {
  explicit Recall(const NfsClient::Callback& call, uint32_t minor_version = 1) {
    xdr::Reader reader(Buffer::Copy(call.arguments));
    reader.Opaque(0);
    CHECK(reader.U32() == minor_version);
    reader.U32();
    CHECK(reader.U32() == 2);
    CHECK(reader.U32() == OP_CB_SEQUENCE);
    reader.FixedOpaque(NFS4_SESSIONID_SIZE);
    sequence_id = reader.U32();
    slot = reader.U32();
    reader.U32();
    reader.Bool();
    reader.U32();
    CHECK(reader.U32() == OP_CB_RECALL);
    stateid = reader.FixedOpaque(16);
    CHECK_FALSE(reader.Bool());
    handle = reader.Opaque(NFS4_FHSIZE);
    CHECK(reader.ok());
    CHECK(reader.remaining() == 0);
  }
  uint32_t sequence_id = 0;
  uint32_t slot = 0;
  Stateid stateid;
  std::string handle;
};

void SleepMs(int ms) { std::this_thread::sleep_for(std::chrono::milliseconds(ms)); }

// Asks again as long as it is told to wait.
template <typename Ask>
nfsstat4 Insist(Ask ask) {
  for (;;) {
    const nfsstat4 status = ask();
    if (status != NFS4ERR_DELAY) return status;
    SleepMs(10);
  }
}

void MakeFile(FileClient& client, const std::string& name) {
  const OpenedFile file = client.Open(name);
  REQUIRE(file.status == NFS4_OK);
  REQUIRE(client.Write(file, 0, "old") == NFS4_OK);
  REQUIRE(client.Close(file) == NFS4_OK);
}

}  // namespace

TEST_CASE("delegations: a client is told to give one back, and the other goes on") {
  LocalServer server;
  FileClient writer(server.port(), "writer");
  Holder holder(server.port());
  for (uint32_t turn = 1; turn <= 3; ++turn) {
    const std::string name = "f" + std::to_string(turn);
    MakeFile(writer, name);
    const Opened opened = holder.MustGet(name);
    REQUIRE(writer.Open(name).status == NFS4ERR_DELAY);
    const NfsClient::Callback call = holder.nfs.ReceiveCallback();
    CHECK(call.program == 0x40000000);
    const Recall recall(call);
    CHECK(recall.slot == 0);
    CHECK(recall.sequence_id == turn);
    CHECK(recall.stateid == opened.delegation);
    CHECK(recall.handle == opened.handle);
    holder.nfs.AnswerCallback(call);
    CHECK(holder.Return(opened) == NFS4_OK);
    CHECK(writer.Open(name).status == NFS4_OK);
  }
  CHECK(holder.StatusFlags() == 0);
}

TEST_CASE("4.2: every change recalls delegations, in the holder's minor version") {
  LocalServer server;
  FileClient writer(server.port(), "writer", 2);
  Holder holder(server.port(), "holder", 2);
  MakeFile(writer, "source");
  for (const auto& [name, change] : MinorTwoChanges()) {
    INFO(name);
    MakeFile(writer, name);
    REQUIRE(writer.nfs().Run(writer.At(name).SetXattr("old", "")).status == NFS4_OK);
    const Opened opened = holder.MustGet(name);
    const auto run = [&, &add = change] {
      return writer.nfs().Run(add(writer.At("source").SaveFh().PutFh(opened.handle))).status;
    };
    REQUIRE(run() == NFS4ERR_DELAY);
    const NfsClient::Callback call = holder.nfs.ReceiveCallback();
    CHECK(Recall(call, 2).stateid == opened.delegation);
    holder.nfs.AnswerCallback(call);
    CHECK(holder.Return(opened) == NFS4_OK);
    CHECK(run() == NFS4_OK);
  }
}

TEST_CASE("delegations: a prompt recall causes no NFS4ERR_DELAY, whichever front-end is asked") {
  LocalCluster cluster(2);
  Holder holder(cluster.port(0));
  for (const size_t front_end : {0, 1}) {
    FileClient writer(cluster.port(front_end), "writer " + std::to_string(front_end));
    MakeFile(writer, "f");
    const Opened opened = holder.MustGet("f");
    writer.nfs().Send(writer.nfs().InSession().PutRootFh().Remove("f"));
    const NfsClient::Callback call = holder.nfs.ReceiveCallback();
    CHECK(Recall(call).stateid == opened.delegation);
    holder.nfs.AnswerCallback(call);
    CHECK(holder.Return(opened) == NFS4_OK);
    CHECK(writer.nfs().Receive().status == NFS4_OK);
    CHECK(writer.Stat("f").status == NFS4ERR_NOENT);
  }
}

TEST_CASE("delegations: a callback's reply counts on another connection, as efs-proxy sends it") {
  LocalServer server;
  FileClient writer(server.port(), "writer");
  Holder holder(server.port());
  NfsClient second(server.port());
  second.session_id = holder.nfs.session_id;
  for (uint32_t turn = 1; turn <= 2; ++turn) {
    const std::string name = "f" + std::to_string(turn);
    MakeFile(writer, name);
    const Opened opened = holder.MustGet(name);
    REQUIRE(writer.Truncate(name, 0) == NFS4ERR_DELAY);
    const NfsClient::Callback call = holder.nfs.ReceiveCallback();
    CHECK(Recall(call).sequence_id == turn);  // only a reply advances it
    second.AnswerCallback(call);
    CHECK(holder.Return(opened) == NFS4_OK);
  }
  CHECK(second.Run(holder.nfs.InSession()).status == NFS4_OK);
}

TEST_CASE("delegations: only the client that was called may reply, and only once") {
  rpc::CallbackRoutes routes;
  int replies = 0;
  const auto count = [&replies](const Buffer&) { ++replies; };
  const uint32_t xid = routes.Add("client", count);
  CHECK_FALSE(routes.Forward(xid, "stranger", {}));
  CHECK(routes.Forward(xid, "client", {}));
  CHECK_FALSE(routes.Forward(xid, "client", {}));
  CHECK_FALSE(routes.Forward(routes.Add("", count), "", {}));
  CHECK(replies == 1);
}

// A measurement for docs/operators/performance.md: server_test "[.recall_time]".
TEST_CASE("delegations: how soon a recall reaches its client", "[.recall_time]") {
  LocalCluster server;
  FileClient writer(server.port(), "writer");
  Holder holder(server.port());
  std::multiset<double> ms;
  for (int turn = 0; turn < 200; ++turn) {
    const std::string name = "f" + std::to_string(turn);
    MakeFile(writer, name);
    const Opened opened = holder.MustGet(name);
    const auto asked = std::chrono::steady_clock::now();
    writer.nfs().Send(writer.nfs().InSession().PutRootFh().Remove(name));
    const NfsClient::Callback call = holder.nfs.ReceiveCallback();
    ms.insert((std::chrono::steady_clock::now() - asked) /
              std::chrono::duration<double, std::milli>(1));
    holder.nfs.AnswerCallback(call);
    REQUIRE(holder.Return(opened) == NFS4_OK);
    REQUIRE(writer.nfs().Receive().status == NFS4_OK);
  }
  WARN("median " << *std::next(ms.begin(), 100) << " ms, worst " << *ms.rbegin() << " ms");
}

TEST_CASE("delegations: none for who cannot be called, or where they are off") {
  LocalServer server;
  nfs4::FrontEndOptions options = LocalServer::Options();
  options.read_delegations = false;
  server.AddFrontEnd(options);
  FileClient writer(server.port(), "writer");
  MakeFile(writer, "f");
  Holder without(server.port(1), "without");
  CHECK(without.Open("f").delegation.empty());
  Holder deaf(server.port(), "deaf");
  deaf.nfs.session_flags = 0;
  deaf.nfs.Reconnect(server.port());
  deaf.nfs.Mount("another deaf one");
  CHECK(deaf.Open("f").delegation.empty());
}

TEST_CASE("delegations: a file that is opened again and again gets one unasked") {
  constexpr int kLeaseMs = 1'000;
  LocalServer server(1, {"fs-1"}, kLeaseMs);
  FileClient writer(server.port(), "writer");
  MakeFile(writer, "f");
  SleepMs(kLeaseMs + 100);  // nobody writes it
  Holder holder(server.port());
  const auto gets = [&](uint32_t access) {
    const Opened opened = holder.Open("f", access);
    REQUIRE(opened.status == NFS4_OK);
    REQUIRE(
        holder.nfs.Run(holder.nfs.InSession().PutFh(opened.handle).Close(opened.stateid)).status ==
        NFS4_OK);
    return !opened.delegation.empty();
  };
  CHECK_FALSE(gets(OPEN4_SHARE_ACCESS_READ));
  CHECK_FALSE(gets(OPEN4_SHARE_ACCESS_READ));
  CHECK_FALSE(gets(OPEN4_SHARE_ACCESS_READ | 0x0400));  // it does not want one
  CHECK(gets(OPEN4_SHARE_ACCESS_READ));

  Holder kernel(server.port(), "opens by name once, as Linux does");
  const std::string handle = kernel.Open("f", OPEN4_SHARE_ACCESS_READ).handle;
  CHECK(kernel.Open("", OPEN4_SHARE_ACCESS_READ, handle).delegation.empty());
  CHECK_FALSE(kernel.Open("", OPEN4_SHARE_ACCESS_READ, handle).delegation.empty());
}

TEST_CASE("delegations: a client on another connection is asked for a way back at its first OPEN") {
  constexpr int kLeaseMs = 1'000;
  LocalServer server(1, {"fs-1"}, kLeaseMs);
  FileClient writer(server.port(), "writer");
  MakeFile(writer, "f");
  Holder holder(server.port());
  holder.nfs.Reconnect(server.port());
  SleepMs(kLeaseMs + 100);  // nobody writes it
  const auto gets = [&] {
    const Opened opened = holder.Open("f", OPEN4_SHARE_ACCESS_READ);
    REQUIRE(opened.status == NFS4_OK);
    return !opened.delegation.empty();
  };
  CHECK_FALSE(gets());
  CHECK(holder.StatusFlags() == SEQ4_STATUS_CB_PATH_DOWN_SESSION);
  for (int i = 0; i < 2; ++i) CHECK_FALSE(gets());
  holder.BindBackChannel();
  CHECK(holder.StatusFlags() == 0);
  CHECK(gets());
}

TEST_CASE("delegations: a silent client delays others by a lease, and hears that it lost them") {
  constexpr int kLeaseMs = 1'500;
  LocalServer server(1, {"fs-1"}, kLeaseMs);
  FileClient writer(server.port(), "writer");
  MakeFile(writer, "f");
  Holder holder(server.port());
  const Opened opened = holder.MustGet("f");
  const auto began = std::chrono::steady_clock::now();
  CHECK(Insist([&] { return writer.Truncate("f", 0); }) == NFS4_OK);
  const auto took = std::chrono::steady_clock::now() - began;
  CHECK(took >= std::chrono::milliseconds(kLeaseMs - 50));

  CHECK((holder.StatusFlags() & SEQ4_STATUS_RECALLABLE_STATE_REVOKED) != 0);
  CHECK(holder.Return(opened) == NFS4ERR_DELEG_REVOKED);
  const auto stateid = [&](xdr::Writer& reply) { reply.FixedOpaque(opened.delegation); };
  CHECK(holder.nfs.Run(holder.nfs.InSession().Op(OP_FREE_STATEID, stateid)).status == NFS4_OK);
  CHECK((holder.StatusFlags() & SEQ4_STATUS_RECALLABLE_STATE_REVOKED) == 0);
}

TEST_CASE("delegations: a client that comes through another front-end is called there") {
  LocalServer server(2);
  FileClient writer(server.port(0), "writer");
  MakeFile(writer, "f");
  Holder holder(server.port(0));
  const Opened opened = holder.MustGet("f");
  holder.nfs.Reconnect(server.port(1));
  CHECK(holder.StatusFlags() == SEQ4_STATUS_CB_PATH_DOWN_SESSION);
  CHECK(holder.StatusFlags() == 0);  // another front-end may be the one that calls it
  holder.BindBackChannel();
  CHECK(holder.StatusFlags() == 0);
  REQUIRE(writer.Truncate("f", 0) == NFS4ERR_DELAY);
  const NfsClient::Callback call = holder.nfs.ReceiveCallback();
  const Recall recall(call);
  CHECK(recall.slot == 1);
  CHECK(recall.sequence_id == 1);
  holder.nfs.AnswerCallback(call);
  CHECK(holder.Return(opened) == NFS4_OK);
  CHECK(writer.Truncate("f", 0) == NFS4_OK);
}

TEST_CASE("delegations: a later session that cannot be called does not take the recalls") {
  LocalServer server;
  FileClient writer(server.port(), "writer");
  MakeFile(writer, "f");
  Holder holder(server.port());
  const Opened opened = holder.MustGet("f");
  holder.nfs.session_flags = 0;
  REQUIRE(holder.nfs.Run(holder.nfs.CreateSession()).status == NFS4_OK);
  REQUIRE(writer.Truncate("f", 0) == NFS4ERR_DELAY);
  CHECK(Recall(holder.nfs.ReceiveCallback()).stateid == opened.delegation);
}

TEST_CASE("delegations: a client whose connection broke is told that it cannot be called") {
  LocalServer server;
  FileClient writer(server.port(), "writer");
  MakeFile(writer, "f");
  Holder holder(server.port());
  holder.MustGet("f");
  holder.nfs.Reconnect(server.port());
  uint32_t flags = 0;
  for (int i = 0; i < 100 && flags == 0; ++i) {  // until the server has seen the end of the other
    flags = holder.StatusFlags();
    SleepMs(10);
  }
  CHECK(flags == SEQ4_STATUS_CB_PATH_DOWN_SESSION);
}

TEST_CASE("delegations: a client that refuses CB_SEQUENCE hears that it cannot be called") {
  LocalServer server(1);
  FileClient writer(server.port(), "writer");
  MakeFile(writer, "f");
  MakeFile(writer, "g");
  MakeFile(writer, "kept");
  Holder holder(server.port());
  const Opened recalled = holder.MustGet("f");
  holder.MustGet("kept");
  REQUIRE(writer.Truncate("f", 0) == NFS4ERR_DELAY);
  // BADSESSION, an empty tag, one result: CB_SEQUENCE with BADSESSION.
  const std::string refusal = HexToBytes("0000274400000000000000010000000b00002744");
  const NfsClient::Callback call = holder.nfs.ReceiveCallback();
  // No second call comes then, whose lack of an answer would have the same effect.
  REQUIRE(holder.Return(recalled) == NFS4_OK);
  holder.nfs.AnswerCallback(call, refusal);
  while ((holder.StatusFlags() & SEQ4_STATUS_CB_PATH_DOWN_SESSION) == 0) SleepMs(10);
  CHECK(holder.Open("g").delegation.empty());
}

TEST_CASE("delegations: nonsense in answer to a call harms nobody else") {
  constexpr int kLeaseMs = 1'000;
  LocalServer server(1, {"fs-1"}, kLeaseMs);
  FileClient writer(server.port(), "writer");
  const std::string results[] = {"", "abcd", std::string(64, '\xff'), std::string(100'000, '\0')};
  for (const std::string& nonsense : results) {
    INFO(nonsense.size() << " bytes");
    const std::string name = "f" + std::to_string(nonsense.size());
    MakeFile(writer, name);
    Holder holder(server.port(), "holder of " + name);
    holder.MustGet(name);
    REQUIRE(writer.Truncate(name, 0) == NFS4ERR_DELAY);
    holder.nfs.AnswerCallback(holder.nfs.ReceiveCallback(), nonsense);
    CHECK(Insist([&] { return writer.Truncate(name, 0); }) == NFS4_OK);
  }
  // An answer that nobody has asked for ends its connection.
  Holder holder(server.port(), "talker");
  holder.nfs.AnswerCallback({.xid = 12345}, "");
  CHECK(holder.nfs.rpc().PeerCloses());
  CHECK(writer.Stat("f0").status == NFS4_OK);
}

}  // namespace openefs::testing
