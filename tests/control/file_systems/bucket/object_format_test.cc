#include "control/file_systems/bucket/object_format.h"

#include <catch2/catch.hpp>
#include <random>
#include <string>

namespace openefs::control {
namespace {

const SealingKey& ObjectKey() {
  static const SealingKey key(std::string(SealingKey::kBytes, 'k'));
  return key;
}

std::string RandomBlob(std::mt19937_64& random, size_t length) {
  std::string blob(length, '\0');
  for (char& byte : blob) byte = static_cast<char>(random());
  return blob;
}

absl::StatusOr<std::string> ReadOf(const std::string& object, const FrameRange& range) {
  const size_t offset = std::min(range.object_offset(), object.size());
  return range.Open(ObjectKey(), object.substr(offset, range.object_bytes()));
}

constexpr BlobId kColdBlob = BlobId::Make(kBucketGroups[0], 1'700'000'000'000, 5);

}  // namespace

TEST_CASE("objects: any range reads as it was sealed, from the frames that hold it") {
  std::mt19937_64 random(1);
  const uint32_t length = GENERATE(1U, kFrameBytes - 1, kFrameBytes, kFrameBytes + 1, 300'000U);
  const std::string blob = RandomBlob(random, length);
  const std::string object = SealObject(ObjectKey(), kColdBlob, blob);
  REQUIRE(object.size() == ObjectBytes(length));
  for (int i = 0; i < 100; ++i) {
    const auto offset = static_cast<uint32_t>(i == 0 ? 0 : random() % length);
    const auto count = static_cast<uint32_t>(i == 0 ? length : 1 + random() % (length - offset));
    const FrameRange range(kColdBlob, length, offset, count);
    CHECK(range.object_bytes() <= ObjectBytes(count + 2 * kFrameBytes));
    REQUIRE((ReadOf(object, range).value() == blob.substr(offset, count)));
  }
}

TEST_CASE("objects: nothing that the bucket can do to one gives other bytes") {
  std::mt19937_64 random(2);
  constexpr uint32_t kLength = 3 * kFrameBytes;
  const size_t frame = ObjectBytes(kFrameBytes);
  const std::string blob = RandomBlob(random, kLength);
  const std::string sealed = SealObject(ObjectKey(), kColdBlob, blob);
  const auto is_refused = [](const std::string& object) {
    return absl::IsDataLoss(ReadOf(object, {kColdBlob, kLength, 0, kLength}).status());
  };
  CHECK_FALSE(is_refused(sealed));
  for (int i = 0; i < 200; ++i) {
    std::string flipped = sealed;
    flipped[i < 30 ? i : random() % sealed.size()] ^= static_cast<char>(1 << random() % 8);
    REQUIRE(is_refused(flipped));
    REQUIRE(is_refused(sealed.substr(0, random() % sealed.size())));
  }
  CHECK(
      is_refused(sealed.substr(frame, frame) + sealed.substr(0, frame) + sealed.substr(2 * frame)));
  CHECK(is_refused(SealObject(ObjectKey(), {kColdBlob.high, kColdBlob.low + 1}, blob)));
  CHECK(is_refused(SealObject(ObjectKey(), kColdBlob, blob + "more")));
}

TEST_CASE("objects: a clone that repeats its random numbers gives other content another id") {
  const uint64_t number = DrawObjectNumber(ObjectKey(), "salt", "content");
  CHECK(number == DrawObjectNumber(ObjectKey(), "salt", "content"));
  CHECK(number != DrawObjectNumber(ObjectKey(), "salt", "Content"));
  CHECK(number != DrawObjectNumber(ObjectKey(), "Salt", "content"));
}

TEST_CASE("objects: only the names of blobs are taken for blobs") {
  const std::string name = ObjectName(kColdBlob);
  CHECK(name == "cold-data/4000018bcfe568000000000000000005");
  CHECK(BlobOfObject(name) == kColdBlob);
  for (const std::string& other :
       {name + "0", "x" + name, name.substr(0, 20), ObjectName(BlobId::Make(1, 2, 3)),
        std::string("cold-data/4000018BCFE568000000000000000005"), std::string()}) {
    CHECK_FALSE(BlobOfObject(other).has_value());
  }
}

}  // namespace openefs::control
