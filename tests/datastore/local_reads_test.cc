// Reads prefer the reader's zone. Node i holds fragment i and is in zone i % 3.
#include <catch2/catch.hpp>

#include "datastore/client/client_metrics.h"
#include "tests/datastore/test_cluster.h"

namespace openefs::datastore {
namespace {

// Every code divides it into equal fragments.
constexpr uint32_t kEvenBlobBytes = 3 * 4 * 5 * 7 * 64;

struct ZonalReader {
  ZonalReader(pb::Code code, int zone, int64_t hedge_ms = 300'000)
      : spec(*FindCode(code)),
        zone(zone),
        cluster({.code = code,
                 .client = {.patience_ms = 300'000,
                            .hedge_ms = hedge_ms,
                            .az = "az" + std::to_string(zone)}}) {
    Store(kEvenBlobBytes);
  }

  void Store(uint32_t size) {
    bytes = TestBytes(size, size);
    blob = cluster.Write(bytes).value();
    cluster.AwaitDurable(blob.id, spec.AllMask());
  }

  uint64_t Fetched(bool local) {
    uint64_t sum = 0;
    for (int i = 0; i < spec.n(); ++i) {
      if ((i % 3 == zone) == local) sum += cluster.way(i).got_bytes();
    }
    return sum;
  }

  CodeSpec spec;
  int zone;
  TestCluster cluster;
  std::string bytes;
  WrittenBlob blob;
};

TEST_CASE("local reads: a whole blob takes every local fragment and no extra byte") {
  const pb::Code code = GENERATE(pb::RS_1_2, pb::RS_3_3, pb::RS_5_4);
  ZonalReader reader(code, GENERATE(0, 1, 2));
  const auto rebuilt = ClientMetrics::Get().rebuilt_fragments.Value();
  CHECK(reader.cluster.Read(reader.blob).value() == reader.bytes);
  const uint64_t local = uint64_t{kEvenBlobBytes} / reader.spec.k * reader.spec.PerAz();
  CHECK(reader.Fetched(true) == local);
  CHECK(reader.Fetched(false) == kEvenBlobBytes - local);
  CHECK(ClientMetrics::Get().rebuilt_fragments.Value() == rebuilt);
  for (const uint32_t size : {1, 65, 200, 70'001}) {
    reader.Store(size);
    CHECK(reader.cluster.Read(reader.blob).value() == reader.bytes);
  }
}

TEST_CASE("local reads: a range comes from the local copy, or else from its data fragment") {
  const pb::Code code = GENERATE(pb::RS_1_2, pb::RS_3_3);
  ZonalReader reader(code, 2);
  CHECK(reader.cluster.Read(reader.blob, 7, 4'096).value() == reader.bytes.substr(7, 4'096));
  CHECK(reader.Fetched(code == pb::RS_1_2) == 4'096);
  CHECK(reader.Fetched(code != pb::RS_1_2) == 0);
}

TEST_CASE("local reads: other zones serve what the local parity node cannot") {
  ZonalReader reader(GENERATE(pb::RS_1_2, pb::RS_3_3), 2, 20);
  const int parity = reader.spec.n() - 1;
  SECTION("cut off") { reader.cluster.way(parity).Cut(); }
  SECTION("silent") { reader.cluster.way(parity).Hang(); }
  SECTION("down") { reader.cluster.SetStatus(parity, pb::NODE_DOWN); }
  SECTION("wiped") { reader.cluster.Wipe(parity); }
  SECTION("corrupt") { reader.cluster.Corrupt(reader.blob.id, parity, reader.blob.length); }
  CHECK(reader.cluster.Read(reader.blob).value() == reader.bytes);
}

}  // namespace
}  // namespace openefs::datastore
