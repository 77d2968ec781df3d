// A bucket in memory that can fail, and what connects production code to it.
#pragma once

#include <catch2/catch.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "common/mutex.h"
#include "control/file_systems/bucket/bucket_admin.h"
#include "control/file_systems/bucket/bucket_blobs.h"
#include "control/file_systems/bucket/object_format.h"
#include "metadata/secrets/bucket_record.h"
#include "tests/control/support/groups.h"
#include "tests/server/support/memory_blobs.h"

namespace openefs::control::bucket_test {

// The members may be changed while no request is under way.
struct TestBucket {
  std::map<std::string, std::string> objects;
  absl::Status failure;       // of every request
  size_t listed_of_each = 1;  // listings have only every n-th data object
  int corrupt_gets = 0;       // so many of the next reads of data are damaged on their way
  std::set<std::string> archived;
  std::function<void(const std::string& name)> before_put = [](const auto&) {};
  std::function<void(const std::string& name)> after_put = [](const auto&) {};  // holds `mu`
  std::function<void(const std::string& name)> before_delete = [](const auto&) {};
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
      bucket_.before_put(name);
      MutexLock lock(bucket_.mu);
      if (!bucket_.failure.ok()) return bucket_.failure;
      bucket_.data_puts += BlobOfObject(name).has_value() ? 1 : 0;
      bucket_.objects[name] = std::move(bytes);
      bucket_.after_put(name);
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
      const bool is_data = BlobOfObject(name).has_value();
      bucket_.data_gets += is_data ? 1 : 0;
      const auto found = bucket_.objects.find(name);
      if (found == bucket_.objects.end()) return absl::NotFoundError(name);
      if (bucket_.archived.contains(name)) return AsArchived(absl::DataLossError(name));
      std::string bytes = found->second.substr(std::min(offset, found->second.size()), length);
      if (is_data && bucket_.corrupt_gets-- > 0) bytes.back() ^= 1;
      return bytes;
    }
    absl::Status ListWithSizes(const std::string& prefix, SizeVisitor visit) override {
      MutexLock lock(bucket_.mu);
      size_t number = 0;
      absl::Status status = bucket_.failure;
      for (const auto& [name, bytes] : bucket_.objects) {
        const bool is_hidden =
            BlobOfObject(name).has_value() && ++number % bucket_.listed_of_each != 0;
        if (status.ok() && name.starts_with(prefix) && !is_hidden)
          status = visit(name, {bytes.size(), bucket_.archived.contains(name)});
      }
      return status;
    }
    absl::StatusOr<std::string> DescribeExpiry(const std::string&) override {
      return bucket_.expiry;
    }
    absl::Status Delete(const std::string& name) override {
      bucket_.before_delete(name);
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
  absl::Status SetFor(JobContext context, const std::string& url = "s3://cold",
                      const std::string& endpoint = "") {
    const pb::ClusterState state = GetClusterState(context.metadata).value();
    context.cluster = std::make_shared<const pb::ClusterState>(state);
    BucketSettings settings;
    settings.bucket.mutable_location()->set_url(url);
    settings.bucket.mutable_location()->set_endpoint(endpoint);
    return SetBucket(context, nullptr, settings, {.connect = Connector()}).status();
  }
};

inline pb::BucketAccess AccessOf(metadata::MetadataClient& client) {
  metadata::RecordStore records(&client);
  return metadata::ReadBucketAccess(records, nullptr, metadata::BucketRight::kWrite).value();
}

// Groups for several threads, such as those of a link.
class SharedGroups final : public metadata::MetadataClient {
 public:
  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    MutexLock lock(mu_);
    groups_.Execute(std::move(request), std::move(done));
  }
  metadata::ClusterStatePtr State() {
    MutexLock lock(mu_);
    return groups_.State();
  }

 private:
  Mutex mu_;
  Groups groups_;
};

// The production blob client over a TestBucket, with calls that block.
class TestBucketBlobs {
 public:
  TestBucketBlobs(TestBucket& bucket, pb::BucketAccess first, const pb::ClusterMap& map,
                  std::unique_ptr<datastore::BlobClient> disks = nullptr,
                  SharedGroups* records = nullptr)
      : access(std::move(first)) {
    const auto open = [this](const auto&) { return access; };
    const bool is_front_end = disks != nullptr;
    if (!is_front_end) disks = std::make_unique<openefs::testing::NoBlobs>();
    client = WithBucket(std::move(disks), {records == nullptr ? &own_records_ : records, open,
                                           "a test", is_front_end, bucket.Connector()});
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
  SharedGroups own_records_;  // if the test's metadata is for one thread
  const std::shared_ptr<StopSignal> signal_ = std::make_shared<StopSignal>();

 public:
  std::unique_ptr<datastore::BlobClient> client;
};

}  // namespace openefs::control::bucket_test
