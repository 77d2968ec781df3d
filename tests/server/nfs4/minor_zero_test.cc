// NFSv4.0 over TCP against the real state machine: owners that count, requests that come again,
// also through another front-end, and clients.
#include <catch2/catch.hpp>
#include <chrono>
#include <string>
#include <thread>

#include "common/check.h"
#include "tests/common/wait.h"
#include "tests/server/support/local_server.h"
#include "tests/server/support/nfs_client.h"

namespace openefs::testing {
namespace {

using namespace nfs4;
using Fate = LocalMetadata::Fate;

constexpr char kDirectory[] = "d";

Compound Request() { return Compound("", 0); }

void WriteStateid(xdr::Writer& writer, const std::string& stateid) { writer.FixedOpaque(stateid); }

// One user of an NFSv4.0 client.
class OldClient {
 public:
  explicit OldClient(uint16_t port) : nfs_(port) {}

  // SETCLIENTID alone.
  nfsstat4 Introduce(const std::string& name, uint64_t verifier) {
    Compound compound = Request();
    compound.Op(OP_SETCLIENTID, [&](xdr::Writer& writer) {
      writer.U64(verifier);
      writer.Opaque(name);
      writer.U32(0x40000000);
      writer.Opaque("tcp");
      writer.Opaque("127.0.0.1.0.0");
      writer.U32(1);
    });
    CompoundReply reply = nfs_.Run(compound);
    const nfsstat4 status = reply.Next(OP_SETCLIENTID);
    if (status != NFS4_OK) return status;
    id = reply.results.U64();
    confirm = reply.results.U64();
    return status;
  }
  nfsstat4 Confirm() {
    Compound compound = Request();
    compound.Op(OP_SETCLIENTID_CONFIRM, [&](xdr::Writer& writer) {
      writer.U64(id);
      writer.U64(confirm);
    });
    return nfs_.Run(compound).status;
  }
  void Mount(const std::string& name = "old client", uint64_t verifier = 1) {
    OPENEFS_CHECK(Introduce(name, verifier) == NFS4_OK);
    OPENEFS_CHECK(Confirm() == NFS4_OK);
  }
  nfsstat4 Renew() {
    Compound compound = Request();
    compound.Op(OP_RENEW, [&](xdr::Writer& writer) { writer.U64(id); });
    return nfs_.Run(compound).status;
  }

  Compound OpenRequest(uint32_t seqid, const std::string& name, uint32_t how = UNCHECKED4) const {
    Compound compound = Request();
    compound.PutRootFh().Op(OP_OPEN, [&](xdr::Writer& writer) {
      writer.U32(seqid);
      writer.U32(OPEN4_SHARE_ACCESS_BOTH);
      writer.U32(OPEN4_SHARE_DENY_NONE);
      writer.U64(id);
      writer.Opaque(owner);
      writer.U32(OPEN4_CREATE);
      writer.U32(how);
      writer.U32(0);  // no attributes
      writer.U32(0);
      writer.U32(CLAIM_NULL);
      writer.Opaque(name);
    });
    return compound.GetFh();
  }
  // Reads the reply. Keeps what was opened.
  nfsstat4 Opened(CompoundReply reply) {
    if (reply.status != NFS4_OK) return reply.status;
    reply.SkipTo(OP_OPEN);
    stateid = reply.results.FixedOpaque(16);
    reply.results.Bool();
    reply.results.U64();
    reply.results.U64();
    must_confirm = (reply.results.U32() & OPEN4_RESULT_CONFIRM) != 0;
    OPENEFS_CHECK(reply.results.U32() == 0);  // attrset
    OPENEFS_CHECK(reply.results.U32() == OPEN_DELEGATE_NONE);
    OPENEFS_CHECK(reply.Next(OP_GETFH) == NFS4_OK);
    handle = reply.results.Opaque(NFS4_FHSIZE);
    return reply.status;
  }
  nfsstat4 Open(uint32_t with_seqid, const std::string& name, uint32_t how = UNCHECKED4) {
    return Opened(nfs_.Run(OpenRequest(with_seqid, name, how)));
  }
  // With seqids 1 and 2, as a new owner has to.
  void OpenAndConfirm(const std::string& name) {
    REQUIRE(Open(1, name) == NFS4_OK);
    REQUIRE(must_confirm);
    REQUIRE(ConfirmOpen(2) == NFS4_OK);
  }

  // An operation on the open file whose answer is a stateid, which is the file's from then on.
  nfsstat4 Change(uint32_t opcode, const Compound::Arguments& arguments) {
    Compound compound = Request();
    CompoundReply reply = nfs_.Run(compound.PutFh(handle).Op(opcode, arguments));
    if (reply.status != NFS4_OK) return reply.status;
    reply.SkipTo(opcode);
    last_stateid = reply.results.FixedOpaque(16);
    return NFS4_OK;
  }
  nfsstat4 ConfirmOpen(uint32_t with_seqid) {
    const nfsstat4 status = Change(OP_OPEN_CONFIRM, [&](xdr::Writer& writer) {
      WriteStateid(writer, stateid);
      writer.U32(with_seqid);
    });
    if (status == NFS4_OK) stateid = last_stateid;
    return status;
  }
  nfsstat4 Close(uint32_t with_seqid) {
    return Change(OP_CLOSE, [&](xdr::Writer& writer) {
      writer.U32(with_seqid);
      WriteStateid(writer, stateid);
    });
  }
  nfsstat4 Lock(uint32_t open_seqid, uint32_t lock_seqid, const std::string& locker) {
    const nfsstat4 status = Change(OP_LOCK, [&](xdr::Writer& writer) {
      writer.U32(WRITE_LT);
      writer.Bool(false);
      writer.U64(0);
      writer.U64(10);
      writer.Bool(true);
      writer.U32(open_seqid);
      WriteStateid(writer, stateid);
      writer.U32(lock_seqid);
      writer.U64(id);
      writer.Opaque(locker);
    });
    if (status == NFS4_OK) lock_stateid = last_stateid;
    return status;
  }
  nfsstat4 Unlock(uint32_t with_seqid) {
    return Change(OP_LOCKU, [&](xdr::Writer& writer) {
      writer.U32(WRITE_LT);
      writer.U32(with_seqid);
      WriteStateid(writer, lock_stateid);
      writer.U64(0);
      writer.U64(10);
    });
  }
  nfsstat4 ReleaseLocker(const std::string& locker) {
    Compound compound = Request();
    compound.Op(OP_RELEASE_LOCKOWNER, [&](xdr::Writer& writer) {
      writer.U64(id);
      writer.Opaque(locker);
    });
    return nfs_.Run(compound).status;
  }
  nfsstat4 Write(const std::string& by_stateid) {
    return nfs_.Run(Request().PutFh(handle).Write(by_stateid, 0, "text")).status;
  }

  // Sends the record of a request once more, as it was.
  CompoundReply Repeat(uint16_t port, const std::string& record) {
    nfs_.Reconnect(port);
    REQUIRE(nfs_.rpc().SendRecord(record));
    return nfs_.Receive();
  }
  std::string RecordOf(const Compound& compound) {
    return nfs_.rpc().Call(kNfsProgram, kNfsVersion, kProcCompound, compound.Build());
  }

  NfsClient& nfs() { return nfs_; }

  uint64_t id = 0;
  uint64_t confirm = 0;
  std::string owner = "owner";
  std::string handle;
  std::string stateid;  // of the open
  std::string lock_stateid;
  std::string last_stateid;
  bool must_confirm = false;

 private:
  NfsClient nfs_;
};

TEST_CASE("4.0: a client makes itself known, confirms and renews") {
  LocalServer server;
  OldClient client(server.port());
  REQUIRE(client.Introduce("c", 1) == NFS4_OK);
  CHECK(client.Renew() == NFS4ERR_STALE_CLIENTID);
  REQUIRE(client.Confirm() == NFS4_OK);
  CHECK(client.Confirm() == NFS4_OK);  // its answer may have been lost
  CHECK(client.Renew() == NFS4_OK);

  SECTION("the same again: new callbacks, the same client") {
    const uint64_t id = client.id;
    const uint64_t confirm = client.confirm;
    client.OpenAndConfirm("f");
    REQUIRE(client.Introduce("c", 1) == NFS4_OK);
    CHECK(client.id == id);
    CHECK(client.confirm != confirm);
    CHECK(client.Confirm() == NFS4_OK);
    CHECK(client.Write(client.stateid) == NFS4_OK);
  }
  SECTION("another verifier: it restarted, and loses what it had when it confirms") {
    client.OpenAndConfirm("f");
    OldClient restarted(server.port());
    REQUIRE(restarted.Introduce("c", 2) == NFS4_OK);
    CHECK(restarted.id != client.id);
    CHECK(client.Write(client.stateid) == NFS4_OK);
    REQUIRE(restarted.Confirm() == NFS4_OK);
    CHECK(client.Write(client.stateid) == NFS4ERR_EXPIRED);
    CHECK(client.Renew() == NFS4ERR_EXPIRED);
    client.id ^= 1;
    CHECK(client.Renew() == NFS4ERR_STALE_CLIENTID);
  }
  SECTION("another user may not take its name while it has files open") {
    OldClient thief(server.port());
    thief.nfs().rpc().uid = 7;
    client.OpenAndConfirm("f");
    CHECK(thief.Introduce("c", 1) == NFS4ERR_CLID_INUSE);
    REQUIRE(client.Close(3) == NFS4_OK);
    CHECK(thief.Introduce("c", 1) == NFS4_OK);
  }
  SECTION("the wrong verifier confirms nothing") {
    client.confirm ^= 2;
    CHECK(client.Confirm() == NFS4ERR_STALE_CLIENTID);
  }
}

TEST_CASE("4.0: an owner's requests are counted") {
  LocalServer server;
  OldClient client(server.port());
  client.Mount();
  client.OpenAndConfirm("f");

  CHECK(client.Open(4, "g") == NFS4ERR_BAD_SEQID);
  CHECK(client.Open(2, "g") == NFS4ERR_BAD_SEQID);  // that was an OPEN_CONFIRM
  REQUIRE(client.Open(3, "g") == NFS4_OK);
  CHECK_FALSE(client.must_confirm);

  SECTION("errors count, too, whoever finds them") {
    CHECK(client.Open(4, "g", GUARDED4) == NFS4ERR_EXIST);
    CHECK(client.Open(5, "..") == NFS4ERR_BADNAME);  // the front-end
    CHECK(client.Open(6, std::string(300, 'x')) == NFS4ERR_NAMETOOLONG);
    CHECK(client.Open(6, std::string(300, 'x')) == NFS4ERR_NAMETOOLONG);  // repeated
    CHECK(client.Open(7, "h") == NFS4_OK);
  }
  SECTION("but not those that RFC 7530 9.1.7 names") {
    const std::string stateid = client.stateid;
    client.stateid[8] ^= 1;
    CHECK(client.Close(4) == NFS4ERR_BAD_STATEID);
    client.stateid = stateid;
    CHECK(client.Close(4) == NFS4_OK);
  }
  SECTION("a CLOSE can be repeated until the owner does something else") {
    REQUIRE(client.Close(4) == NFS4_OK);
    CHECK(client.Close(4) == NFS4_OK);
    CHECK(client.Close(5) == NFS4ERR_BAD_STATEID);
    const std::string closed = client.stateid;
    REQUIRE(client.Open(5, "h") == NFS4_OK);
    client.stateid = closed;
    CHECK(client.Close(4) == NFS4ERR_BAD_STATEID);
  }
  SECTION("a seqid follows the largest one") {
    client.owner = "wraps";
    REQUIRE(client.Open(NFS4_UINT32_MAX, "f") == NFS4_OK);
    CHECK(client.ConfirmOpen(1) == NFS4_OK);
  }
}

TEST_CASE("4.0: the first open of an owner is of no use until it is confirmed") {
  LocalServer server;
  OldClient client(server.port());
  client.Mount();
  REQUIRE(client.Open(10, "f") == NFS4_OK);
  REQUIRE(client.must_confirm);
  CHECK(client.Write(client.stateid) == NFS4ERR_BAD_STATEID);
  CHECK(client.Close(11) == NFS4ERR_BAD_STATEID);
  CHECK(client.Lock(11, 1, "l") == NFS4ERR_BAD_STATEID);

  SECTION("the same OPEN again has the same answer") {
    const std::string first = client.stateid;
    REQUIRE(client.Open(10, "f") == NFS4_OK);
    CHECK(client.must_confirm);
    CHECK(client.stateid == first);
    CHECK(client.ConfirmOpen(11) == NFS4_OK);
    CHECK(client.Write(client.stateid) == NFS4_OK);
    CHECK(client.ConfirmOpen(12) == NFS4ERR_BAD_STATEID);
  }
  SECTION("another OPEN takes its place, whatever its number") {
    const std::string late = client.stateid;
    REQUIRE(client.Open(3, "g") == NFS4_OK);
    REQUIRE(client.must_confirm);
    CHECK(client.ConfirmOpen(4) == NFS4_OK);
    client.stateid = late;
    CHECK(client.ConfirmOpen(11) == NFS4ERR_BAD_STATEID);
  }
}

TEST_CASE("4.0: a stateid's own seqid must be the current one") {
  LocalServer server;
  OldClient client(server.port());
  client.Mount();
  REQUIRE(client.Open(1, "f") == NFS4_OK);
  const std::string old = client.stateid;
  REQUIRE(client.ConfirmOpen(2) == NFS4_OK);
  CHECK(client.Write(old) == NFS4ERR_OLD_STATEID);
  std::string zero = client.stateid;
  zero.replace(0, 4, 4, '\0');
  CHECK(client.Write(zero) == NFS4ERR_OLD_STATEID);
  std::string current(16, '\0');  // of 4.1
  current[3] = 1;
  CHECK(client.Write(current) == NFS4ERR_BAD_STATEID);
  CHECK(client.Write(client.stateid) == NFS4_OK);
  std::string foreign = client.stateid;
  foreign[4] = 77;
  CHECK(client.Write(foreign) == NFS4ERR_STALE_STATEID);
}

TEST_CASE("4.0: locks have owners with seqids of their own") {
  LocalServer server;
  OldClient client(server.port());
  client.Mount();
  client.OpenAndConfirm("f");
  REQUIRE(client.Lock(3, 7, "l") == NFS4_OK);
  const std::string first = client.lock_stateid;
  REQUIRE(client.Lock(3, 7, "l") == NFS4_OK);  // repeated
  CHECK(client.lock_stateid == first);
  CHECK(client.ReleaseLocker("l") == NFS4ERR_LOCKS_HELD);

  OldClient other(server.port());
  other.Mount("other");
  other.OpenAndConfirm("f");
  CHECK(other.Lock(3, 1, "l") == NFS4ERR_DENIED);

  CHECK(client.Unlock(7) == NFS4ERR_BAD_SEQID);  // that was a LOCK
  REQUIRE(client.Unlock(8) == NFS4_OK);
  CHECK(client.Unlock(8) == NFS4_OK);
  CHECK(other.Lock(4, 1, "l") == NFS4_OK);
  CHECK(client.ReleaseLocker("l") == NFS4_OK);
  CHECK(client.ReleaseLocker("nobody") == NFS4_OK);
  client.lock_stateid = client.last_stateid;
  CHECK(client.Unlock(9) == NFS4ERR_BAD_STATEID);
}

TEST_CASE("4.0: who guesses stateids finds none of another export or client") {
  LocalServer server;
  OldClient one(server.port());
  one.Mount("one");
  one.OpenAndConfirm("f");
  OldClient two(server.port());
  two.Mount("two");
  two.OpenAndConfirm("f");
  // Their ids follow each other in the metadata.
  std::string next = one.stateid;
  for (int i = 0; i < 4; ++i) {
    ++next.back();
    CHECK(two.Write(next) == NFS4ERR_BAD_STATEID);
  }
}

TEST_CASE("4.0: a request that comes again through another front-end happens once") {
  LocalServer server(2);
  OldClient client(server.port(0));
  client.Mount();

  SECTION("a directory is made and removed once") {
    Compound make = Request();
    const std::string record = client.RecordOf(make.PutRootFh().MakeDirectory(kDirectory));
    REQUIRE(client.Repeat(server.port(0), record).status == NFS4_OK);
    CHECK(client.Repeat(server.port(1), record).status == NFS4_OK);
    CHECK(client.Repeat(server.port(0), record).status == NFS4_OK);
    Compound once_more = Request();
    CHECK(client.nfs().Run(once_more.PutRootFh().MakeDirectory(kDirectory)).status ==
          NFS4ERR_EXIST);
    Compound remove = Request();
    const std::string removal = client.RecordOf(remove.PutRootFh().Remove(kDirectory));
    REQUIRE(client.Repeat(server.port(0), removal).status == NFS4_OK);
    CHECK(client.Repeat(server.port(1), removal).status == NFS4_OK);
  }
  SECTION("a file that must not be there is made once, and its handle follows") {
    const std::string record = client.RecordOf(client.OpenRequest(1, "f", GUARDED4));
    REQUIRE(client.Opened(client.Repeat(server.port(0), record)) == NFS4_OK);
    const std::string handle = client.handle;
    const std::string stateid = client.stateid;
    CHECK(client.Opened(client.Repeat(server.port(1), record)) == NFS4_OK);
    CHECK(client.handle == handle);
    CHECK(client.stateid == stateid);
    // The same by its owner's count alone: a new RPC.
    CHECK(client.Open(1, "f", GUARDED4) == NFS4_OK);
    CHECK(client.handle == handle);
  }
}

TEST_CASE("4.0: a request is known again after 500 others, in whichever byte order xids count") {
  const bool is_like_linux = GENERATE(true, false);
  LocalServer server(2);
  OldClient client(server.port(0));
  client.Mount();
  const auto mkdir_record = [&](uint32_t number) {
    Compound make = Request();
    std::string record = client.RecordOf(make.PutRootFh().MakeDirectory(std::to_string(number)));
    for (int i = 0; i < 4; ++i) {
      record[is_like_linux ? i : 3 - i] = static_cast<char>((0x12fffff0 + number) >> (8 * i));
    }
    return record;
  };
  for (uint32_t number = 0; number <= 500; ++number) {
    REQUIRE(client.nfs().rpc().SendRecord(mkdir_record(number)));
    REQUIRE(client.nfs().Receive().status == NFS4_OK);
  }
  CHECK(client.Repeat(server.port(1), mkdir_record(0)).status == NFS4_OK);
}

// The client must not send a new request before it knows what became of this one.
TEST_CASE("4.0: where nobody knows whether a request took effect, the connection ends") {
  LocalServer server(2);
  OldClient client(server.port(0));
  client.Mount();
  const auto changes = [](const pb::SegmentRequest& request) {
    return request.operations().rbegin()->has_create() ? Fate::kLose : Fate::kServe;
  };
  server.metadata->SetFate(changes);
  Compound make = Request();
  const std::string record = client.RecordOf(make.PutRootFh().MakeDirectory(kDirectory));
  REQUIRE(client.nfs().rpc().SendRecord(record));
  REQUIRE(client.nfs().rpc().PeerCloses());
  server.metadata->SetFate(nullptr);
  CHECK(client.Repeat(server.port(1), record).status == NFS4_OK);
}

TEST_CASE("4.0: two hosts with one name are noticed") {
  LocalServer server;
  OldClient client(server.port());
  client.Mount("twin", 1);
  client.Mount("twin", 2);
  client.Mount("twin", 1);
  pb::Operation list;
  list.mutable_list_front_ends();
  pb::FrontEnd told;
  Await([&] {
    const pb::OperationResult listed = server.metadata->RunOne(0, list);
    for (const pb::FrontEnd& front_end : listed.front_ends().front_ends()) told = front_end;
    return !told.name_clashes().empty();
  });
  REQUIRE(told.name_clashes_size() == 1);
  CHECK(told.name_clashes(0).owner() == "twin");
  CHECK(told.name_clashes(0).other_address() == "127.0.0.1");
}

TEST_CASE("4.0: what the metadata cannot tell now is asked again") {
  LocalServer server;
  OldClient client(server.port());
  client.Mount();
  server.metadata->SetFate([](const pb::SegmentRequest&) { return Fate::kRefuse; });
  Compound look = Request();
  CHECK(client.nfs().Run(look.PutRootFh().GetFh()).status == NFS4ERR_DELAY);
}

TEST_CASE("4.0: operations and attributes of 4.1 are not there") {
  LocalServer server;
  OldClient client(server.port());
  client.Mount();
  Compound sequence = Request();
  CompoundReply reply = client.nfs().Run(sequence.Sequence(std::string(16, 's'), 0, 1));
  CHECK(reply.status == NFS4ERR_OP_ILLEGAL);
  CHECK(reply.results.U32() == OP_ILLEGAL);

  Compound attributes = Request();
  reply = client.nfs().Run(
      attributes.PutRootFh().GetAttr({FATTR4_SUPPORTED_ATTRS, FATTR4_SUPPATTR_EXCLCREAT}));
  reply.SkipTo(OP_GETATTR);
  REQUIRE(reply.results.U32() == 1);  // one word of attributes
  CHECK(reply.results.U32() == 1u << FATTR4_SUPPORTED_ATTRS);
  CHECK(reply.results.U32() == 12);
  CHECK(reply.results.U32() == 2);  // words of the value

  Compound saved = Request();
  CHECK(client.nfs().Run(saved.PutRootFh().RestoreFh()).status == NFS4ERR_RESTOREFH);
  Compound openattr = Request();
  openattr.PutRootFh().Op(OP_OPENATTR, [](xdr::Writer& writer) { writer.Bool(false); });
  CHECK(client.nfs().Run(openattr).status == NFS4ERR_NOTSUPP);
}

TEST_CASE("4.0 and 4.1 clients of one name see each other's locks, not each other's state") {
  LocalServer server;
  OldClient old(server.port());
  old.Mount("same");
  old.OpenAndConfirm("f");
  REQUIRE(old.Lock(3, 1, "l") == NFS4_OK);
  NfsClient young(server.port());
  young.Mount("same");
  CHECK(old.Write(old.stateid) == NFS4_OK);
  CompoundReply opened =
      young.Run(young.InSession().PutRootFh().OpenCreate(young.client_id, "o", "f"));
  opened.SkipTo(OP_OPEN);
  const std::string stateid(opened.results.FixedOpaque(16));
  CHECK(old.Write(stateid) != NFS4_OK);
}

}  // namespace
}  // namespace openefs::testing
