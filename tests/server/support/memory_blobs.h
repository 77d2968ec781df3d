// The data nodes of tests: blobs in memory.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/mutex.h"
#include "datastore/client/blob_client.h"

namespace openefs::testing {

// There are none.
class NoBlobs : public datastore::BlobClient {
 public:
  void SetClusterMap(std::shared_ptr<const pb::ClusterMap>) override {}
  void Write(BufferList, datastore::BlobTarget,
             absl::AnyInvocable<void(absl::StatusOr<datastore::WrittenBlob>)> done) override {
    done(absl::UnavailableError("no data nodes"));
  }
  void Read(datastore::BlobRange,
            absl::AnyInvocable<void(absl::StatusOr<BufferList>)> done) override {
    done(absl::DataLossError("no such blob"));
  }
  void Delete(std::vector<BlobId>, absl::AnyInvocable<void(absl::Status)> done) override {
    done(absl::OkStatus());
  }
  void Repair(BlobId, uint32_t, uint32_t,
              absl::AnyInvocable<void(absl::StatusOr<uint32_t>)> done) override {
    done(absl::UnimplementedError("no data nodes"));
  }
};

class MemoryBlobs final : public datastore::BlobClient {
 public:
  void SetClusterMap(std::shared_ptr<const pb::ClusterMap>) override {}

  void Write(BufferList bytes, datastore::BlobTarget target,
             absl::AnyInvocable<void(absl::StatusOr<datastore::WrittenBlob>)> done) override {
    datastore::WrittenBlob written;
    written.length = static_cast<uint32_t>(TotalBytes(bytes));
    absl::Status failure;
    {
      MutexLock lock(mu_);
      if (failures_left_-- > 0) failure = failure_;
    }
    if (!failure.ok()) return done(failure);
    const bool lacks_key = target.key != nullptr && target.key->back().empty();
    if (lacks_key) return done(absl::UnavailableError("the newest data key is not known here yet"));
    {
      MutexLock lock(mu_);
      const DataKey& key = target.key;
      const size_t version = key == nullptr ? 0 : key->size() - 1;
      written.id = BlobId::Make(1, static_cast<uint64_t>(SystemClock::Get()->WallMs()), ++next_,
                                static_cast<uint8_t>(version));
      Blob& blob = blobs_[written.id];
      blob.key = key == nullptr ? "" : key->back();
      for (const Buffer& piece : bytes) blob.bytes += piece.view();
    }
    done(written);
  }

  void Read(datastore::BlobRange range,
            absl::AnyInvocable<void(absl::StatusOr<BufferList>)> done) override {
    absl::StatusOr<BufferList> answer = absl::DataLossError("no such blob");
    {
      MutexLock lock(mu_);
      const auto it = blobs_.find(range.id);
      const std::string key = range.key == nullptr ? "" : range.key->at(range.id.data_key());
      if (it != blobs_.end() && it->second.key == key) {
        answer = BufferList{Buffer::Copy(it->second.bytes.substr(range.offset, range.length))};
      }
    }
    done(std::move(answer));
  }

  void Delete(std::vector<BlobId> ids, absl::AnyInvocable<void(absl::Status)> done) override {
    {
      MutexLock lock(mu_);
      for (const BlobId& id : ids) blobs_.erase(id);
    }
    done(absl::OkStatus());
  }

  void Repair(BlobId, uint32_t, uint32_t,
              absl::AnyInvocable<void(absl::StatusOr<uint32_t>)> done) override {
    done(absl::UnimplementedError("nothing is ever missing"));
  }

  // What the next `count` writes answer, if it is not OK.
  void FailWrites(absl::Status failure, int64_t count = INT64_MAX) {
    MutexLock lock(mu_);
    failure_ = std::move(failure);
    failures_left_ = count;
  }

  // Whether all that were written have this key; empty: none.
  bool AllHave(const std::string& key) const {
    MutexLock lock(mu_);
    return std::all_of(blobs_.begin(), blobs_.end(),
                       [&](const auto& blob) { return blob.second.key == key; });
  }

  size_t size() const {
    MutexLock lock(mu_);
    return blobs_.size();
  }

 private:
  struct Blob {
    std::string key;  // that it was written with; nothing else reads it
    std::string bytes;
  };

  mutable Mutex mu_;
  std::map<BlobId, Blob> blobs_ ABSL_GUARDED_BY(mu_);
  uint64_t next_ ABSL_GUARDED_BY(mu_) = 0;
  absl::Status failure_ ABSL_GUARDED_BY(mu_);
  int64_t failures_left_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace openefs::testing
