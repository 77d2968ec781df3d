// A front-end that is cut off, and late with its copy of a request that another one has answered.
#include <catch2/catch.hpp>
#include <chrono>
#include <string>
#include <thread>

#include "tests/common/wait.h"
#include "tests/server/support/local_server.h"
#include "tests/server/support/nfs_client.h"

namespace openefs::testing {
namespace {

using namespace nfs4;
using Fate = LocalMetadata::Fate;

constexpr uint32_t kBytes = 40'000;  // too many to travel in the metadata

// Two front-ends; the client begins at the first, which is about to be cut off.
struct TwoFrontEnds {
  TwoFrontEnds() : client(server.port(0)) {
    client.Mount();
    CompoundReply opened =
        client.Run(client.InSession().PutRootFh().OpenCreate(client.client_id, "o", "f"));
    opened.SkipTo(OP_OPEN);
    stateid = opened.results.FixedOpaque(16);
  }

  // Sends what the first front-end will be late with: its segment that `holds` says.
  void SendLate(const Compound& compound, Fate fate, bool (*holds)(const pb::Operation&)) {
    server.metadata->SetFate([fate, holds](const pb::SegmentRequest& request) {
      return holds(*request.operations().rbegin()) ? fate : Fate::kServe;
    });
    client.Send(compound);
    Await([&] { return server.metadata->held() != 0; });
    REQUIRE(server.metadata->held() == 1);
    server.metadata->SetFate(nullptr);
    client.Reconnect(server.port(1));
  }
  // The first one's segment comes through, and it has done whatever it makes of the answer.
  void Heal() {
    server.metadata->Release();
    server.front_ends.front()->Stop();
  }

  Compound Write(Compound compound, char letter) const {
    return compound.PutRootFh().Lookup("f").Write(stateid, 0, std::string(kBytes, letter));
  }
  bool Reads(char letter) {
    CompoundReply read =
        client.Run(client.InSession(2, false).PutRootFh().Lookup("f").Read(stateid, 0, kBytes));
    if (read.status != NFS4_OK) return false;
    read.SkipTo(OP_READ);
    read.results.Bool();
    return read.results.Opaque(kBytes) == std::string(kBytes, letter);
  }

  LocalServer server{2};
  NfsClient client;
  std::string stateid;
};

bool IsCommit(const pb::Operation& operation) { return operation.has_write_commit(); }
bool IsCreate(const pb::Operation& operation) { return operation.has_create(); }

TEST_CASE("a front-end that hears it came too late leaves the file its data") {
  TwoFrontEnds two;
  two.SendLate(two.Write(two.client.InSession(), 'x'), Fate::kRepeat, IsCommit);
  REQUIRE(two.client.Run(two.Write(two.client.Again(), 'x')).status == NFS4_OK);
  SECTION("the slot is used again") {
    REQUIRE(two.client.Run(two.client.InSession().PutRootFh().MakeDirectory("d")).status ==
            NFS4_OK);
  }
  SECTION("the slot is not") {}
  two.Heal();
  CHECK(two.Reads('x'));
}

TEST_CASE("a WRITE that the client heard to fail does not happen later") {
  TwoFrontEnds two;
  two.SendLate(two.Write(two.client.InSession(), 'o'), Fate::kHold, IsCommit);
  const auto [why, heard] = GENERATE(
      table<absl::StatusCode, nfsstat4>({{absl::StatusCode::kResourceExhausted, NFS4ERR_NOSPC},
                                         {absl::StatusCode::kUnavailable, NFS4ERR_DELAY}}));
  two.server.blobs.FailWrites(absl::Status(why, "made to order"));
  CHECK(two.client.Run(two.Write(two.client.Again(), 'o')).status == heard);
  two.server.blobs.FailWrites(absl::OkStatus());
  REQUIRE(two.client.Run(two.Write(two.client.InSession(1), 'n')).status == NFS4_OK);
  two.Heal();
  CHECK(two.Reads('n'));
}

TEST_CASE("a WRITE that took effect is not said to have failed") {
  TwoFrontEnds two;
  two.SendLate(two.Write(two.client.InSession(), 'x'), Fate::kRepeat, IsCommit);
  two.server.blobs.FailWrites(absl::ResourceExhaustedError("made to order"));
  CHECK(two.client.Run(two.Write(two.client.Again(), 'x')).status == NFS4_OK);
  two.Heal();
  CHECK(two.Reads('x'));
}

// VERIFY that the root's change attribute is `change`, then CREATE.
Compound CreateIf(const std::string& change, Compound compound) {
  compound.PutRootFh().Op(OP_VERIFY, [&change](xdr::Writer& writer) {
    writer.U32(1);
    writer.U32(1u << FATTR4_CHANGE);
    writer.Opaque(change);
  });
  return compound.MakeDirectory("d");
}

TEST_CASE("what a VERIFY kept from happening does not happen later") {
  TwoFrontEnds two;
  CompoundReply now = two.client.Run(two.client.InSession().PutRootFh().GetAttr({FATTR4_CHANGE}));
  now.SkipTo(OP_GETATTR);
  for (uint32_t words = now.results.U32(); words > 0; --words) now.results.U32();
  const std::string change(now.results.Opaque(8));
  const Fate fate = GENERATE(Fate::kHold, Fate::kRepeat);
  two.SendLate(CreateIf(change, two.client.InSession()), fate, IsCreate);
  REQUIRE(two.client.Run(two.client.InSession(1).PutRootFh().MakeDirectory("e")).status == NFS4_OK);
  const bool made = fate == Fate::kRepeat;  // before its answer was lost
  CHECK(two.client.Run(CreateIf(change, two.client.Again())).status ==
        (made ? NFS4_OK : NFS4ERR_NOT_SAME));
  two.Heal();
  CHECK(two.client.Run(two.client.InSession(1).PutRootFh().Lookup("d")).status ==
        (made ? NFS4_OK : NFS4ERR_NOENT));
}

TEST_CASE("a request that would change something is not given up for a read in front of it") {
  LocalServer server(1);
  NfsClient client(server.port());
  client.Mount();
  server.metadata->SetFate([](const pb::SegmentRequest&) { return Fate::kRefuse; });
  CompoundReply refused = client.Run(CreateIf("12345678", client.InSession()));
  CHECK(refused.count == 1);
  CHECK(refused.Next(OP_SEQUENCE) == NFS4ERR_DELAY);
  server.metadata->SetFate(nullptr);
  CHECK(client.Run(CreateIf("12345678", client.Again())).status == NFS4ERR_NOT_SAME);
}

}  // namespace
}  // namespace openefs::testing
