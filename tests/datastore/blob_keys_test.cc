// Blobs of encrypted file systems.
#include <catch2/catch.hpp>

#include "tests/datastore/test_cluster.h"

namespace openefs::datastore {
namespace {

// Neither timeout is reached.
const BlobClientOptions kPatient{.patience_ms = 30'000, .hedge_ms = 30'000};

TestCluster::Options Options() {
  TestCluster::Options options;
  options.client = kPatient;
  return options;
}

// A letter for each version.
DataKey MakeDataKey(const std::string& letters) {
  std::vector<std::string> versions;
  for (const char letter : letters) versions.emplace_back(StreamCipher::kKeyBytes, letter);
  return std::make_shared<const std::vector<std::string>>(std::move(versions));
}

}  // namespace

TEST_CASE("blob client: with a key, data nodes hold other bytes, and any range reads back") {
  TestCluster cluster(Options());
  const DataKey key = MakeDataKey("k");
  const std::string bytes = TestBytes(300'000, 1);
  const auto write = [&] {
    Awaited<absl::StatusOr<WrittenBlob>> written;
    cluster.client().Write({Buffer::Copy(bytes)}, {key}, written.Callback());
    return written.Get().value();
  };
  const auto read = [&](const WrittenBlob& blob, const DataKey& with, uint32_t at, uint32_t size) {
    Awaited<absl::StatusOr<BufferList>> got;
    cluster.client().Read({blob.id, blob.length, at, size, with}, got.Callback());
    return JoinPieces(got.Get().value());
  };
  const WrittenBlob blob = write();
  for (const uint32_t at : {0u, 1u, 99'999u, 100'000u, 200'017u}) {
    CHECK(read(blob, key, at, 1'000) == bytes.substr(at, 1'000));
    CHECK(read(blob, nullptr, at, 1'000) != bytes.substr(at, 1'000));
  }
  CHECK(read(blob, key, 0, blob.length) == bytes);
  // The same bytes again are others on disk.
  CHECK(read(blob, nullptr, 0, 1'000) != read(write(), nullptr, 0, 1'000));
}

TEST_CASE("flipped bits in ciphertext are found, and repaired without the key") {
  TestCluster cluster(Options());
  const DataKey key = MakeDataKey("k");
  const std::string bytes = TestBytes(300'000, 1);
  Awaited<absl::StatusOr<WrittenBlob>> written;
  cluster.client().Write({Buffer::Copy(bytes)}, {key}, written.Callback());
  const WrittenBlob blob = written.Get().value();
  const auto read = [&] {
    Awaited<absl::StatusOr<BufferList>> got;
    cluster.client().Read({blob.id, blob.length, 0, blob.length, key}, got.Callback());
    return JoinPieces(got.Get().value());
  };
  constexpr uint32_t kAllSix = 0x3f;
  cluster.AwaitDurable(blob.id, kAllSix);
  for (const uint32_t i : {0u, 2u, 4u}) cluster.Corrupt(blob.id, i, blob.length);
  CHECK(read() == bytes);
  CHECK(cluster.Repair(blob, kAllSix).value() == kAllSix);
  for (const uint32_t i : {1u, 3u, 5u}) {
    REQUIRE(Delete(cluster.node(static_cast<int>(i)), {{blob.id, i}}).ok());
  }
  CHECK(read() == bytes);
}

TEST_CASE("a blob names the version of the data key that encrypts it") {
  TestCluster cluster(Options());
  const std::string bytes = TestBytes(10'000, 1);
  const DataKey before = MakeDataKey("k");
  const DataKey after = MakeDataKey("kl");
  const auto write = [&](const DataKey& key) {
    Awaited<absl::StatusOr<WrittenBlob>> written;
    cluster.client().Write({Buffer::Copy(bytes)}, {key}, written.Callback());
    return written.Get().value();
  };
  const auto read = [&](const WrittenBlob& blob, const DataKey& key) {
    Awaited<absl::StatusOr<BufferList>> got;
    cluster.client().Read({blob.id, blob.length, 0, blob.length, key}, got.Callback());
    return got.Get();
  };
  const WrittenBlob old = write(before);
  const WrittenBlob anew = write(after);
  CHECK(old.id.data_key() == 0);
  CHECK(anew.id.data_key() == 1);
  CHECK(JoinPieces(read(old, after).value()) == bytes);
  CHECK(JoinPieces(read(anew, after).value()) == bytes);
  // A front-end that has not heard of the change yet waits, and gives no client a wrong byte.
  CHECK(absl::IsUnavailable(read(anew, before).status()));
  // One that has heard of it and cannot open it writes nothing by the key that is being retired.
  const auto unopened = std::make_shared<const std::vector<std::string>>(
      std::vector<std::string>{before->front(), ""});
  CHECK(JoinPieces(read(old, unopened).value()) == bytes);
  CHECK(absl::IsUnavailable(read(anew, unopened).status()));
  Awaited<absl::StatusOr<WrittenBlob>> written;
  cluster.client().Write({Buffer::Copy(bytes)}, {unopened}, written.Callback());
  CHECK(absl::IsUnavailable(written.Get().status()));
}

}  // namespace openefs::datastore
