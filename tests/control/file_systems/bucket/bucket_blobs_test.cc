#include "control/file_systems/bucket/bucket_blobs.h"

#include <catch2/catch.hpp>
#include <memory>
#include <string>

#include "control/file_systems/bucket/bucket_records.h"
#include "tests/control/file_systems/bucket/test_bucket.h"
#include "tests/control/support/job_on_groups.h"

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
    return {groups, on.blobs, on.connect, on.clock, on.signal, groups.State(), on.items};
  }
  absl::Status Change(pb::SetBucket::Change change, const std::vector<std::string>& zones = {}) {
    return ChangeBucket(groups, on.signal, groups.State()->map().bucket(), change, zones);
  }

  JobOnGroups on{nullptr};
  SharedGroups groups;
  TestBucket bucket;
};

struct StoredBlob : ClusterWithBucket {
  explicit StoredBlob(DataKey key = nullptr) {
    const auto written =
        blobs.Write({Buffer::Copy(content)}, {key, {StorageClass::kInfrequentAccess}, {}, true});
    range = {written.value().id, written->length, 100'000, 4'096, key};
    bucket.data_gets = 0;
  }

  absl::Status WriteAnother() {
    return blobs.Write({Buffer::Copy(content)}, {nullptr, {StorageClass::kArchive}, {}, true})
        .status();
  }

  const std::string content = std::string(100'000, 'a') + std::string(100'000, 'b');
  TestBucketBlobs blobs{bucket, AccessOf(groups), groups.State()->map(), nullptr, &groups};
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
  SECTION("an older copy answers") {
    auto copy = objects;
    copy.erase(name);
    REQUIRE(stored.WriteAnother().ok());
    MutexLock lock(stored.bucket.mu);
    objects = copy;
    expected = absl::StatusCode::kUnavailable;
  }
  SECTION("it is archived") {
    stored.bucket.archived.insert(name);
    expected = absl::StatusCode::kUnavailable;
  }
  SECTION("the key is refused") {
    stored.bucket.failure = absl::PermissionDeniedError("AccessDenied");
    expected = absl::StatusCode::kUnavailable;
  }
  CHECK(stored.blobs.Read(stored.range).status().code() == expected);
}

TEST_CASE("bucket: an upload fails if another server has taken it") {
  StoredBlob stored;
  std::map<std::string, std::string> other;
  if (GENERATE(false, true)) other = stored.bucket.objects;  // becomes an older copy
  REQUIRE(stored.WriteAnother().ok());
  const auto swap = [&](const std::string& name) {
    if (BlobOfObject(name).has_value()) std::swap(other, stored.bucket.objects);
  };
  stored.bucket.before_put = [&](const std::string& name) {
    MutexLock lock(stored.bucket.mu);
    swap(name);
  };
  SECTION("it stays") {}
  SECTION("the right one is back at once") { stored.bucket.after_put = swap; }
  CHECK(absl::IsUnavailable(stored.WriteAnother()));
  stored.blobs.client.reset();  // its thread uses the bucket
}

TEST_CASE("bucket: a new address gets every upload that succeeds, or is refused") {
  StoredBlob stored;
  TestBucket copy;
  copy.objects = stored.bucket.objects;
  const auto endpoint = [&] { return AccessOf(stored.groups).bucket().location().endpoint(); };
  absl::Status moved;
  SECTION("an upload is under way while the address changes") {
    stored.bucket.before_put = [&](const std::string& name) {
      if (BlobOfObject(name).has_value()) moved = copy.SetFor(stored.Context(), "s3://cold", "new");
    };
    CHECK(absl::IsUnavailable(stored.WriteAnother()));
    CHECK(moved == absl::OkStatus());
    CHECK(endpoint() == "new");
  }
  SECTION("an upload ends after the objects were compared") {
    bool has_written = false;
    copy.before_put = [&](const std::string& name) {
      if (name.find("mark") != name.npos && !std::exchange(has_written, true))
        CHECK(stored.WriteAnother() == absl::OkStatus());
    };
    moved = copy.SetFor(stored.Context(), "s3://cold", "new");
    CHECK_THAT(moved.ToString(), Catch::Contains("copy its new objects"));
    CHECK(endpoint().empty());
    CHECK(stored.WriteAnother() == absl::OkStatus());
  }
}

TEST_CASE("bucket: an older copy with all objects in use can become the bucket") {
  StoredBlob stored;
  TestBucket copy;
  copy.objects = stored.bucket.objects;
  REQUIRE(stored.WriteAnother().ok());
  const auto check = [&](TestBucket& server) {
    return Bucket::Connect(AccessOf(stored.groups), &stored.groups, {.connect = server.Connector()})
        ->CheckIdentity();
  };
  CHECK(LacksMark(check(copy)));
  REQUIRE(copy.SetFor(stored.Context()) == absl::OkStatus());
  CHECK(check(copy) == absl::OkStatus());
  CHECK(LacksMark(check(stored.bucket)));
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
  TestBucketBlobs front_end(cluster.bucket, AccessOf(cluster.groups), cluster.groups.State()->map(),
                            std::make_unique<FullDisks>());
  const auto write = [&](const std::string& zone) {
    front_end.client->SetClusterMap(metadata::MapOf(cluster.groups.State()));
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
  const uint64_t membership = cluster.groups.State()->map().bucket().membership();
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
  CHECK(cluster.groups.State()->map().bucket().membership() == membership);
}

}  // namespace openefs::control::bucket_test
