// NFSv4.2 over TCP.
#include <catch2/catch.hpp>
#include <string>

#include "common/limits.h"
#include "metadata/schema/extents.h"
#include "tests/server/support/export_server.h"
#include "tests/server/support/file_client.h"
#include "tests/server/support/local_server.h"
#include "tests/server/support/minor_two_changes.h"

namespace openefs::testing {
namespace {

using namespace nfs4;

struct MinorTwoMount {
  explicit MinorTwoMount(uint16_t port) : files(port, "client", 2) {
    REQUIRE(files.Write(source, 0, contents) == NFS4_OK);
    REQUIRE(Run(At(target).SetXattr("old", "")).status == NFS4_OK);
  }

  Compound At(const OpenedFile& file) { return files.nfs().InSession(0, false).PutFh(file.handle); }
  Compound AtBoth() { return At(source).SaveFh().PutFh(target.handle); }
  CompoundReply Run(const Compound& compound) { return files.nfs().Run(compound); }
  CompoundReply Must(const Compound& compound, uint32_t opcode) {
    CompoundReply reply = Run(compound);
    REQUIRE(reply.status == NFS4_OK);
    reply.SkipTo(opcode);
    return reply;
  }

  FileClient files;
  const std::string contents = std::string(100'000, 'x');
  const OpenedFile source = files.Open("source");
  const OpenedFile target = files.Open("target");
};

TEST_CASE("4.2: READ_PLUS is not supported, and the opcode behind the last is illegal") {
  LocalServer server;
  NfsClient client(server.port());
  client.minor_version = 2;
  CHECK(client.TryMount("host") == NFS4_OK);
  constexpr uint32_t kReadPlus = 68;
  CHECK(client.Run(client.InSession().Op(kReadPlus)).status == NFS4ERR_NOTSUPP);
  CHECK(client.Run(client.InSession().Op(OP_REMOVEXATTR + 1)).status == NFS4ERR_OP_ILLEGAL);
}

TEST_CASE("4.2: COPY is synchronous and stable, and stores no blob") {
  LocalServer server;
  MinorTwoMount m(server.port());
  CompoundReply reply = m.Must(m.AtBoth().Copy({m.source.stateid, m.target.stateid}), OP_COPY);
  CHECK(reply.results.U32() == 0);
  CHECK(reply.results.U64() == m.contents.size());
  CHECK(reply.results.U32() == FILE_SYNC4);
  CHECK((m.files.Read(m.target, 0, kMaxIoBytes).bytes == m.contents));
  CHECK(server.blobs.size() == 1);
  CHECK(m.Run(m.AtBoth().Copy({m.target.stateid, m.target.stateid})).status == NFS4ERR_BAD_STATEID);
}

TEST_CASE("4.2: the count of one COPY fits an int") {
  constexpr uint64_t kSize = uint64_t{5} << 30;
  LocalServer server;
  MinorTwoMount m(server.port());
  REQUIRE(m.files.Write(m.source, kSize - 3, "end") == NFS4_OK);
  const bool names_count = GENERATE(false, true);
  for (uint64_t done = 0; done < kSize;) {
    const uint64_t wanted = names_count ? kSize - done : 0;
    CompoundReply reply =
        m.Must(m.AtBoth().Copy({m.source.stateid, m.target.stateid, done, done, wanted}), OP_COPY);
    REQUIRE(reply.results.U32() == 0);
    const uint64_t count = reply.results.U64();
    REQUIRE((count > 0 && count <= INT32_MAX));
    done += count;
    CHECK(m.files.Stat("target").size == done);
  }
  CHECK(m.files.Read(m.target, kSize - 3, 9).bytes == "end");
}

TEST_CASE("4.2: a COPY between two mounts is left to the client") {
  ExportServer server;
  MinorTwoMount m(server.port());
  const OpenedFile foreign = FileClient(server.port(), "second mount", 2).Open("source");
  CHECK(m.Run(m.AtBoth().Copy({foreign.stateid, m.target.stateid})).status == NFS4ERR_XDEV);

  pb::FileRef root = server.Whole().root;
  root.set_fs_id(root.fs_id() + 1);
  const auto handle = server.services.handles().Encode(root, kWholeFileSystem);
  Compound across = m.At(m.source).SaveFh().PutFh({handle.data(), handle.size()});
  CHECK(m.Run(across.Copy({m.source.stateid, m.target.stateid})).status == NFS4ERR_XDEV);
}

TEST_CASE("4.2: a COPY from another server is left to the client") {
  LocalServer server;
  MinorTwoMount m(server.port());
  OpenedFile foreign = m.source;
  foreign.handle = "a handle of another server";
  const auto at_both = [&]() -> Compound { return m.At(foreign).SaveFh().PutFh(m.target.handle); };
  CHECK(m.Run(at_both().Copy({foreign.stateid, m.target.stateid})).status == NFS4ERR_XDEV);
  CHECK(m.Run(at_both()).status == NFS4ERR_BADHANDLE);
}

TEST_CASE("4.2: a change that is retried through another front-end happens once") {
  LocalServer server(2);
  MinorTwoMount m(server.port(0));
  for (const auto& [name, change] : MinorTwoChanges()) {
    INFO(name);
    const uint64_t before = m.files.Stat("target").change;
    const Compound request = change(m.AtBoth());
    for (const size_t front_end : {0, 1}) {
      m.files.nfs().Reconnect(server.port(front_end));
      CHECK(m.Run(request).status == NFS4_OK);
    }
    CHECK(m.files.Stat("target").change == before + 1);
  }
}

TEST_CASE("4.2: a read-only export refuses every change, and ACCESS says so") {
  ExportServer server;
  MinorTwoMount m(server.port());
  constexpr uint32_t kRights = ACCESS4_XAREAD | ACCESS4_XAWRITE | ACCESS4_XALIST;
  const auto granted = [&] {
    const auto mask = [](xdr::Writer& writer) { writer.U32(kRights); };
    CompoundReply reply = m.Must(m.At(m.target).Op(OP_ACCESS, mask), OP_ACCESS);
    CHECK(reply.results.U32() == kRights);
    return reply.results.U32();
  };
  CHECK(granted() == kRights);
  Export read_only = server.Whole();
  read_only.may_write = false;
  server.exports.Set(read_only);
  CHECK(granted() == (kRights & ~ACCESS4_XAWRITE));
  for (const auto& [name, change] : MinorTwoChanges()) {
    INFO(name);
    CHECK(m.Run(change(m.AtBoth())).status == NFS4ERR_ROFS);
  }
  CHECK(m.Run(m.At(m.target).GetXattr("old")).status == NFS4_OK);
}

TEST_CASE("4.2: extended attributes come in pages, and oversized ones are refused") {
  LocalServer server;
  MinorTwoMount m(server.port());
  const std::string largest(kMaxXattrValueBytes, 'v');
  CHECK(m.Run(m.At(m.target).SetXattr("a", largest + largest)).status == NFS4ERR_XATTR2BIG);
  CHECK(m.Run(m.At(m.target).SetXattr(largest, "")).status == NFS4ERR_NAMETOOLONG);
  CHECK(m.Run(m.At(m.target).SetXattr("a", "", 3)).status == NFS4ERR_INVAL);
  CHECK(m.Run(m.At(m.target).GetXattr("a")).status == NFS4ERR_NOXATTR);
  m.Must(m.At(m.target).SetXattr("a", largest), OP_SETXATTR);
  CHECK((m.Must(m.At(m.target).GetXattr("a"), OP_GETXATTR).results.Opaque(1 << 20) == largest));
  CHECK(m.Run(m.At(m.target).ListXattrs(0, 16)).status == NFS4ERR_TOOSMALL);
  uint64_t cookie = 0;
  for (const std::string name : {"a", "old"}) {
    CompoundReply page = m.Must(m.At(m.target).ListXattrs(cookie, 31), OP_LISTXATTRS);
    cookie = page.results.U64();
    CHECK(page.results.U32() == 1);
    CHECK(std::string(page.results.Opaque(255)) == name);
    CHECK(page.results.Bool() == (name == "old"));
  }
}

TEST_CASE("4.2: a long SEEK takes several rounds, and invents no hole if one fails") {
  LocalServer server;
  MinorTwoMount m(server.port());
  const Stateid& stateid = m.target.stateid;
  uint64_t size = kCloneBlockBytes;
  m.Must(m.AtBoth().Clone({m.source.stateid, stateid, 0, 0, size}), OP_CLONE);
  for (; size <= metadata::kMaxExtentsPerRead * kCloneBlockBytes; size *= 2) {
    m.Must(m.At(m.target).SaveFh().Clone({stateid, stateid, 0, size}), OP_CLONE);
  }
  m.Must(m.At(m.target).Allocate(stateid, size, 1), OP_ALLOCATE);
  const auto first_hole = [&] {
    CompoundReply reply = m.Must(m.At(m.target).Seek(stateid, 0, NFS4_CONTENT_HOLE), OP_SEEK);
    return std::pair{reply.results.Bool(), reply.results.U64()};
  };
  CHECK(first_hole() == std::pair{false, size});
  CHECK(m.Run(m.At(m.target).Seek(stateid, size, NFS4_CONTENT_DATA)).status == NFS4ERR_NXIO);
  CHECK(m.Run(m.At(m.target).Seek(stateid, 0, 2)).status == NFS4ERR_UNION_NOTSUPP);
  server.metadata->SetFate([](const pb::SegmentRequest& request) {
    const bool resumes = request.operations().rbegin()->seek().offset() > 0;
    return resumes ? LocalMetadata::Fate::kRefuse : LocalMetadata::Fate::kServe;
  });
  CHECK(first_hole() == std::pair{true, size + 1});
}

}  // namespace
}  // namespace openefs::testing
