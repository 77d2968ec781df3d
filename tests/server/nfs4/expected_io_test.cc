#include "server/nfs4/expected_io.h"

#include <catch2/catch.hpp>

#include "tests/server/support/nfs_client.h"

namespace openefs::testing {
namespace {

uint64_t ChargedBytes(const Compound& compound) {
  const auto decoded = nfs4::DecodeCompound(Buffer::Copy(compound.Build()));
  return metering::MeteredBytes(nfs4::ExpectedIo(decoded->operations, {}).value());
}

TEST_CASE("a COMPOUND is charged in advance for all its READs, and for what it lists") {
  constexpr uint32_t kBytes = 900 << 10;
  const std::string anonymous(16, '\0');
  CHECK(ChargedBytes(Compound().PutRootFh()) == 4096);
  CHECK(ChargedBytes(Compound().PutRootFh().Read(anonymous, 0, kBytes).Read(anonymous, 0, 1)) >=
        kBytes / 3);
  const auto listing = [](xdr::Writer& writer) {
    writer.U64(0);  // cookie
    writer.U64(0);  // its verifier
    writer.U32(kBytes);
    writer.U32(kBytes);
    writer.U32(0);  // no attributes
  };
  CHECK(ChargedBytes(Compound().PutRootFh().Op(nfs4::OP_READDIR, listing)) == kBytes / 3);
}

}  // namespace
}  // namespace openefs::testing
