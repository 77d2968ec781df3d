// What real clients have met, over TCP and with the real state machine
// (docs/internals/nfs-state.md).
#include <algorithm>
#include <catch2/catch.hpp>
#include <chrono>
#include <string>
#include <thread>

#include "common/shards.h"
#include "server/nfs4/file_handle.h"
#include "tests/server/support/file_client.h"
#include "tests/server/support/local_server.h"

namespace openefs::testing {

using namespace nfs4;

TEST_CASE("a device is made, renamed and looked up with its numbers") {
  LocalServer server;
  FileClient client(server.port(), "client");
  const uint32_t type = GENERATE(NF4BLK, NF4CHR);
  const auto device = [type](xdr::Writer& writer) {
    for (const uint32_t word : {type, 8u, 17u}) writer.U32(word);
    writer.Opaque("made");
    writer.U64(0);  // no attributes
  };
  NfsClient& nfs = client.nfs();
  REQUIRE(nfs.Run(nfs.InSession().PutRootFh().Op(OP_CREATE, device)).status == NFS4_OK);
  REQUIRE(client.Rename("made", "moved") == NFS4_OK);
  CHECK(client.Stat("moved").type == type);
  CompoundReply reply = nfs.Run(client.At("moved").GetAttr({FATTR4_RAWDEV}));
  reply.SkipTo(OP_GETATTR);
  reply.results.FixedOpaque(4 * reply.results.U32());  // the mask
  REQUIRE(reply.results.U32() == 8);
  CHECK(reply.results.U32() == 8);
  CHECK(reply.results.U32() == 17);
}

TEST_CASE("an unlinked file can still be read after its opener has lost its state") {
  LocalServer server;
  FileClient client(server.port(), "host");
  OpenedFile file = client.Open("temporary");
  REQUIRE(client.Write(file, 0, "kept") == NFS4_OK);
  REQUIRE(client.Remove("temporary") == NFS4_OK);

  NfsClient twin(server.port());
  CompoundReply exchanged = twin.Run(twin.ExchangeId("host", /*verifier=*/0x7717));
  REQUIRE(exchanged.Next(OP_EXCHANGE_ID) == NFS4_OK);
  twin.client_id = exchanged.results.U64();
  twin.create_sequence_id = exchanged.results.U32();
  REQUIRE(twin.Run(twin.CreateSession()).status == NFS4_OK);
  REQUIRE(client.Read(file, 0, 4).status == NFS4ERR_BADSESSION);

  pb::Operation purge;
  purge.mutable_purge_orphans();
  REQUIRE(server.metadata->RunOne(kFirstNamespaceGroup, purge).error() == pb::FS_OK);
  FileClient back(server.port(), "host");
  CHECK(back.Read(file, 0, 4).status == NFS4ERR_BAD_STATEID);
  file.stateid = std::string(16, '\0');
  CHECK(back.Read(file, 0, 4).bytes == "kept");
}

TEST_CASE("1,500 ranges of one file are locked, and one CLOSE gives them back") {
  LocalServer server;
  FileClient holder(server.port(), "holder");
  FileClient other(server.port(), "other");
  const OpenedFile held = holder.Open("locked");
  const OpenedFile wanted = other.Open("locked");
  for (uint64_t i = 0; i < 1'500; ++i) REQUIRE(holder.Lock(held, "o", 2 * i, 1).first == NFS4_OK);
  CHECK(other.Lock(wanted, "o", 2'997, 1).first == NFS4_OK);
  CHECK(other.Lock(wanted, "o", 2'998, 1).first == NFS4ERR_DENIED);
  REQUIRE(holder.Close(held) == NFS4_OK);
  CHECK(other.Lock(wanted, "o", 0, 3'000).first == NFS4_OK);
}

TEST_CASE("a WRITE that could not be stored does not take the next one's blob in a retry") {
  constexpr uint32_t kBytes = 40'000;
  LocalServer server;
  FileClient client(server.port(), "client");
  const OpenedFile file = client.Open("f");
  const auto write_both = [&](Compound compound) {
    compound.PutFh(file.handle).Write(file.stateid, 0, std::string(kBytes, 'a'));
    return client.nfs().Run(compound.Write(file.stateid, kBytes, std::string(kBytes, 'b'))).status;
  };
  server.blobs.FailWrites(absl::UnavailableError("made to order"), 1);
  server.metadata->SetFate([](const pb::SegmentRequest&) { return LocalMetadata::Fate::kRefuse; });
  REQUIRE(write_both(client.nfs().InSession()) == NFS4ERR_DELAY);
  server.metadata->SetFate(nullptr);
  REQUIRE(write_both(client.nfs().Again()) == NFS4_OK);
  CHECK(client.Read(file, kBytes - 2, 4).bytes == "aabb");
}

TEST_CASE("a front-end that is cut off tells no client that its lease is renewed") {
  constexpr int kLeaseMs = 1'000;
  LocalServer server(1, {"fs-1"}, kLeaseMs);
  NfsClient client(server.port());
  client.Mount();
  server.metadata->SetFate([](const pb::SegmentRequest&) { return LocalMetadata::Fate::kRefuse; });
  std::this_thread::sleep_for(std::chrono::milliseconds(kLeaseMs / 2 + 10));
  Compound compound = client.InSession();
  const int behind = GENERATE(0, 1, 2);
  if (behind == 1) compound.PutRootFh();
  if (behind == 2) compound.Op(OP_DESTROY_CLIENTID, [](xdr::Writer& writer) { writer.U64(7); });
  CHECK(client.Run(compound).Next(OP_SEQUENCE) == NFS4ERR_DELAY);
  server.metadata->SetFate(nullptr);
  server.metadata->ClearRequests();
  CHECK(client.Run(compound).Next(OP_SEQUENCE) == NFS4_OK);
  CHECK((behind == 2 ||
         std::ranges::any_of(server.metadata->requests(), &pb::SegmentRequest::has_slot)));
}

namespace {

constexpr InodeId kElsewhere = 7;

// Requests about the inode kElsewhere are answered whatever happens to shard 0, as those are that
// go to another shard or straight to a part of a spread directory.
class OtherShards final : public metadata::MetadataClient {
 public:
  explicit OtherShards(MetadataClient* first) : first_(first) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    const InodeId elsewhere = MakeInodeId(ShardNumber(request->fs_id()), kElsewhere);
    if (request->operations().empty() ||
        request->operations(0).put_file().file().inode() != elsewhere)
      return first_->Execute(std::move(request), std::move(done));
    auto response = std::make_unique<pb::SegmentResponse>();
    response->add_results()->set_error(pb::FS_STALE);
    done(std::move(response));
  }

 private:
  MetadataClient* const first_;
};

// A front-end of a Max I/O file system with two shards.
struct ShardedServer {
  static constexpr int kLeaseMs = 1'000;

  ShardedServer() {
    pb::Operation operation;
    operation.mutable_create_shards()->set_name("sharded");
    for (int i = 0; i < 2; ++i) operation.mutable_create_shards()->add_groups(kFirstNamespaceGroup);
    fs = server.metadata->RunOne(0, operation).file_system().fs_id();
    REQUIRE(IsSharded(fs));
    operation.mutable_format_file_system()->set_fs_id(fs);
    REQUIRE(server.metadata->RunOne(kFirstNamespaceGroup, operation).error() == pb::FS_OK);
    shards.emplace(server.metadata.get());
    server.front_ends.push_back(MakeFrontEnd(LocalServer::Options(kLeaseMs), &server.io, &*shards,
                                             &server.blobs, SystemClock::Get()));
    REQUIRE(server.front_ends.back()->Start().ok());
  }

  std::string HandleOfElsewhere(uint16_t shard) const {
    pb::Operation operation;
    operation.mutable_get_cluster_state();
    const pb::ClusterState state = server.metadata->RunOne(0, operation).cluster_state();
    pb::FileRef file;
    file.set_fs_id(ShardId(fs, shard));
    file.set_inode(MakeInodeId(shard, kElsewhere));
    const auto handle =
        FileHandleCodec(state.secrets().handle_key()).Encode(file, kWholeFileSystem);
    return {handle.data(), handle.size()};
  }

  std::optional<OtherShards> shards;  // outlives the front-end
  LocalServer server{0, {}};
  FileSystemId fs = 0;
};

}  // namespace

TEST_CASE_METHOD(ShardedServer, "Max I/O: answers of other shards than the first renew no lease") {
  NfsClient client(server.port());
  client.Mount();
  const std::string handle = HandleOfElsewhere(GENERATE(0, 1));
  const auto sequence = [&] {
    return client.Run(client.InSession().PutFh(handle)).Next(OP_SEQUENCE);
  };
  REQUIRE(sequence() == NFS4_OK);

  server.metadata->SetFate([](const pb::SegmentRequest&) { return LocalMetadata::Fate::kRefuse; });
  nfsstat4 status = NFS4_OK;
  for (int i = 0; i < 10 && status == NFS4_OK; ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds(kLeaseMs / 10));
    status = sequence();
  }
  CHECK(status == NFS4ERR_DELAY);
}

TEST_CASE_METHOD(ShardedServer, "a WRITE keeps its blob over a retry that ends at SEQUENCE") {
  using Fate = LocalMetadata::Fate;
  NfsClient client(server.port());
  client.Mount();
  const auto write = [&](Compound compound) {
    compound.PutRootFh().Write(std::string(16, '\0'), 0, std::string(40'000, 'x'));
    return client.Run(compound).Next(OP_SEQUENCE);
  };
  const auto refuse_writes = [](const pb::SegmentRequest& request) {
    const bool writes = std::ranges::any_of(request.operations(), &pb::Operation::has_write_commit);
    return writes ? Fate::kRefuse : Fate::kServe;
  };
  server.metadata->SetFate(refuse_writes);
  REQUIRE(write(client.InSession()) == NFS4ERR_DELAY);
  REQUIRE(server.blobs.size() == 1);

  server.metadata->SetFate([](const pb::SegmentRequest&) { return Fate::kRefuse; });
  std::this_thread::sleep_for(std::chrono::milliseconds(kLeaseMs / 2 + 10));
  REQUIRE(write(client.Again()) == NFS4ERR_DELAY);

  server.metadata->SetFate(nullptr);
  CHECK(write(client.Again()) == NFS4_OK);
  CHECK(server.blobs.size() == 1);
}

}  // namespace openefs::testing
