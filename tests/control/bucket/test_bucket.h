// A bucket in memory that can fail, and what connects production code to it.
#pragma once

#include <catch2/catch.hpp>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "common/mutex.h"
#include "control/bucket/bucket_admin.h"
#include "control/bucket/bucket_blobs.h"
#include "control/bucket/object_format.h"
#include "metadata/secrets/bucket_record.h"
#include "tests/server/support/memory_blobs.h"

namespace openefs::control::bucket_test {

// The members may be changed while no request is under way.
struct TestBucket {
  std::map<std::string, std::string> objects;
  absl::Status failure;       // of every request
  size_t listed_of_each = 1;  // listings have only every n-th data object
  int corrupt_gets = 0;       // so many of the next reads of data are damaged on their way
  int data_gets = 0;
  int data_puts = 0;
  absl::StatusOr<std::string> expiry = "";
  Mutex mu;

  size_t CountData() const {
    return std::ranges::count_if(objects,
                                 [](auto& it) { return BlobOfObject(it.first).has_value(); });
  }

  class Store final : public ObjectStore {
   public:
    explicit Store(TestBucket* bucket) : bucket_(*bucket) {}

    absl::Status Put(const std::string& name, std::string bytes) override {
      MutexLock lock(bucket_.mu);
      if (!bucket_.failure.ok()) return bucket_.failure;
      bucket_.data_puts += name.starts_with(kDataObjects) ? 1 : 0;
      bucket_.objects[name] = std::move(bytes);
      return absl::OkStatus();
    }
    absl::Status Create(const std::string& name, const std::string& bytes) override {
      const absl::Status stored = CheckContents(name, bytes);
      return absl::IsNotFound(stored) ? Put(name, bytes) : stored;
    }
    absl::StatusOr<std::string> Get(const std::string& name, uint64_t offset,
                                    size_t length) override {
      MutexLock lock(bucket_.mu);
      if (!bucket_.failure.ok()) return bucket_.failure;
      const bool is_data = name.starts_with(kDataObjects);
      bucket_.data_gets += is_data ? 1 : 0;
      const auto found = bucket_.objects.find(name);
      if (found == bucket_.objects.end()) return absl::NotFoundError(name);
      std::string bytes = found->second.substr(std::min(offset, found->second.size()), length);
      if (is_data && bucket_.corrupt_gets-- > 0) bytes.back() ^= 1;
      return bytes;
    }
    absl::Status ListWithSizes(const std::string& prefix, SizeVisitor visit) override {
      MutexLock lock(bucket_.mu);
      size_t number = 0;
      absl::Status status = bucket_.failure;
      for (const auto& [name, bytes] : bucket_.objects) {
        const bool is_hidden = prefix == kDataObjects && ++number % bucket_.listed_of_each != 0;
        if (status.ok() && name.starts_with(prefix) && !is_hidden)
          status = visit(name, {bytes.size()});
      }
      return status;
    }
    absl::StatusOr<std::string> DescribeExpiry(const std::string&) override {
      return bucket_.expiry;
    }
    absl::Status Delete(const std::string& name) override {
      MutexLock lock(bucket_.mu);
      if (bucket_.failure.ok()) bucket_.objects.erase(name);
      return bucket_.failure;
    }

   private:
    TestBucket& bucket_;
  };

  ConnectObjects Connector() {
    return [this](const S3Options&, const std::shared_ptr<StopSignal>&) {
      return std::make_unique<Store>(this);
    };
  }

  // As `openefs cluster bucket set`.
  absl::Status SetFor(JobContext context, const std::string& url = "s3://cold") {
    const pb::ClusterState state = GetClusterState(context.metadata).value();
    context.cluster = std::make_shared<const pb::ClusterState>(state);
    BucketSettings settings;
    settings.bucket.mutable_location()->set_url(url);
    return SetBucket(context, nullptr, settings, {.connect = Connector()}).status();
  }
};

inline pb::BucketAccess AccessOf(metadata::MetadataClient& client) {
  metadata::RecordStore records(&client);
  return metadata::ReadBucketAccess(records, nullptr, metadata::BucketRight::kWrite).value();
}

// The reports of a link's own thread go nowhere, as the test's metadata is for one thread.
class NoMetadata final : public metadata::MetadataClient {
 public:
  void Execute(std::unique_ptr<pb::SegmentRequest>, metadata::SegmentCallback done) override {
    done(absl::CancelledError("not of use here"));
  }
};

// The production blob client over a TestBucket, with calls that block.
class TestBucketBlobs {
 public:
  TestBucketBlobs(TestBucket& bucket, pb::BucketAccess first, const pb::ClusterMap& map,
                  std::unique_ptr<datastore::BlobClient> disks = nullptr)
      : access(std::move(first)) {
    const auto open = [this](const auto&) { return access; };
    const bool is_front_end = disks != nullptr;
    if (!is_front_end) disks = std::make_unique<openefs::testing::NoBlobs>();
    client = WithBucket(std::move(disks),
                        {&metadata_, open, "a test", is_front_end, bucket.Connector()});
    client->SetClusterMap(std::make_shared<const pb::ClusterMap>(map));
    AwaitReach(true);
  }

  void AwaitReach(bool reaches) {
    for (int waits = 0; client->ReachesBucket(/*writes=*/true) != reaches; ++waits) {
      REQUIRE(waits < 60'000);
      signal_->Sleep(1);
    }
  }

  absl::StatusOr<datastore::WrittenBlob> Write(BufferList bytes, datastore::BlobTarget target) {
    return StopSignal::Wait<absl::StatusOr<datastore::WrittenBlob>>(signal_, [&](auto done) {
      client->Write(std::move(bytes), std::move(target), std::move(done));
    });
  }

  absl::StatusOr<std::string> Read(const datastore::BlobRange& range) {
    const auto read = StopSignal::Wait<absl::StatusOr<BufferList>>(
        signal_, [&](auto done) { client->Read(range, std::move(done)); });
    if (!read.ok()) return read.status();
    return std::string(read->at(0).view());
  }

  pb::BucketAccess access;  // what the record says

 private:
  NoMetadata metadata_;
  const std::shared_ptr<StopSignal> signal_ = std::make_shared<StopSignal>();

 public:
  std::unique_ptr<datastore::BlobClient> client;
};

}  // namespace openefs::control::bucket_test
