#include "control/bucket/bucket_blobs.h"

#include <catch2/catch.hpp>
#include <memory>
#include <string>

#include "control/bucket/bucket_records.h"
#include "tests/control/bucket/test_bucket.h"
#include "tests/control/jobs/job_on_groups.h"

namespace openefs::control::bucket_test {
namespace {

class FullDisks final : public openefs::testing::NoBlobs {
 public:
  void Write(BufferList, datastore::BlobTarget,
             absl::AnyInvocable<void(absl::StatusOr<datastore::WrittenBlob>)> done) override {
    done(absl::ResourceExhaustedError("all placement groups are full"));
  }
};

struct ClusterWithBucket {
  ClusterWithBucket() { REQUIRE(bucket.SetFor(Context()) == absl::OkStatus()); }

  JobContext Context() {
    return {on.groups, on.blobs, on.connect, on.clock, on.signal, on.groups.State(), on.items};
  }
  absl::Status Change(pb::SetBucket::Change change, const std::vector<std::string>& zones = {}) {
    return ChangeBucket(on.groups, on.signal, on.groups.State()->map().bucket(), change, zones);
  }

  JobOnGroups on{nullptr};
  TestBucket bucket;
};

struct StoredBlob : ClusterWithBucket {
  explicit StoredBlob(DataKey key = nullptr) {
    const auto written =
        blobs.Write({Buffer::Copy(content)}, {key, {StorageClass::kInfrequentAccess}, {}, true});
    range = {written.value().id, written->length, 100'000, 4'096, key};
    bucket.data_gets = 0;
  }

  const std::string content = std::string(100'000, 'a') + std::string(100'000, 'b');
  TestBucketBlobs blobs{bucket, AccessOf(on.groups), on.groups.State()->map()};
  datastore::BlobRange range;
};

}  // namespace

TEST_CASE("bucket: a small read takes one request, and the bucket sees no plaintext") {
  const auto key = std::make_shared<const std::vector<std::string>>(2, std::string(32, 'k'));
  StoredBlob stored(GENERATE(false, true) ? key : nullptr);
  CHECK(stored.blobs.Read(stored.range).value() == std::string(4'096, 'b'));
  CHECK(stored.bucket.data_gets == 1);
  CHECK(stored.bucket.objects.at(ObjectName(stored.range.id)).find("aaaaaaaa") ==
        std::string::npos);
  if (stored.range.key == nullptr) return;
  CHECK(stored.range.id.data_key() == 1);
  stored.range.key = nullptr;
  CHECK(stored.blobs.Read(stored.range).value() != std::string(4'096, 'b'));
}

TEST_CASE("bucket: an object is lost only if the right bucket says so again and again") {
  StoredBlob stored;
  auto& objects = stored.bucket.objects;
  const std::string name = ObjectName(stored.range.id);
  absl::StatusCode expected = absl::StatusCode::kDataLoss;
  SECTION("it is missing") { objects.erase(name); }
  SECTION("it is changed") { objects.at(name)[100'000] ^= 1; }
  SECTION("it is damaged on its way") {
    stored.bucket.corrupt_gets = 4;
    expected = absl::StatusCode::kOk;
  }
  SECTION("the bucket is empty") {
    objects.clear();
    expected = absl::StatusCode::kUnavailable;
  }
  SECTION("this process has not heard of a newer bucket") {
    objects.erase(name);
    stored.blobs.access.mutable_bucket()->set_id("another");
    expected = absl::StatusCode::kUnavailable;
  }
  SECTION("the key is refused") {
    stored.bucket.failure = absl::PermissionDeniedError("AccessDenied");
    expected = absl::StatusCode::kUnavailable;
  }
  CHECK(stored.blobs.Read(stored.range).status().code() == expected);
}

TEST_CASE("bucket: while it is down, reads fail without a request, until it is back") {
  StoredBlob stored;
  const auto set_failure = [&](const absl::Status& failure) {
    MutexLock lock(stored.bucket.mu);
    stored.bucket.failure = failure;
  };
  set_failure(absl::UnavailableError("connection refused"));
  CHECK(absl::IsUnavailable(stored.blobs.Read(stored.range).status()));
  stored.blobs.AwaitReach(false);
  CHECK_THAT(std::string(stored.blobs.Read(stored.range).status().message()),
             Catch::StartsWith("the bucket cannot be used: connection refused"));
  set_failure(absl::OkStatus());
  stored.blobs.AwaitReach(true);
  CHECK(stored.blobs.Read(stored.range).ok());
}

TEST_CASE("bucket: writers to full disks wait only while room can still come") {
  ClusterWithBucket cluster;
  TestBucketBlobs front_end(cluster.bucket, AccessOf(cluster.on.groups),
                            cluster.on.groups.State()->map(), std::make_unique<FullDisks>());
  const auto write = [&](const std::string& zone) {
    front_end.client->SetClusterMap(metadata::MapOf(cluster.on.groups.State()));
    return front_end.Write({Buffer::Copy("x")}, {nullptr, {.zone = zone}, {.file_system = 7}})
        .status();
  };
  CHECK(absl::IsUnavailable(write("")));
  CHECK(absl::IsResourceExhausted(front_end.Write({Buffer::Copy("a probe")}, {}).status()));
  REQUIRE(cluster.Change(pb::SetBucket::NOTE_FULL, {""}).ok());
  CHECK(absl::IsResourceExhausted(write("")));
  CHECK(absl::IsUnavailable(write("az-a")));
  REQUIRE(cluster.Change(pb::SetBucket::DRAIN).ok());
  CHECK(absl::IsResourceExhausted(write("az-a")));
}

TEST_CASE("bucket: set-up refuses another bucket and another cluster's, and changes nothing") {
  ClusterWithBucket cluster;
  const uint64_t membership = cluster.on.groups.State()->map().bucket().membership();
  TestBucket other;
  CHECK_THAT(std::string(other.SetFor(cluster.Context(), "s3://other").message()),
             Catch::Contains("run `openefs cluster bucket drain` first"));
  CHECK(other.objects.empty());
  pb::BucketConfig config;
  REQUIRE(config.ParseFromString(cluster.bucket.objects.at(kBucketConfig)));
  config.set_cluster_id("another");
  cluster.bucket.objects.at(kBucketConfig) = config.SerializeAsString();
  CHECK_THAT(std::string(cluster.bucket.SetFor(cluster.Context()).message()),
             Catch::Contains("another cluster"));
  CHECK(cluster.on.groups.State()->map().bucket().membership() == membership);
}

}  // namespace openefs::control::bucket_test
