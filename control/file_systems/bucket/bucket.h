// Blobs as sealed objects in the cluster's bucket. Calls block; any thread. Other errors are those
// of ObjectStore.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/crypto/sealing_key.h"
#include "common/ids.h"
#include "common/stop_signal.h"
#include "control/core/store_marks/store_marks.h"
#include "control/file_systems/bucket/metered_store.h"
#include "control/web/object_store/s3_store.h"
#include "proto/bucket.pb.h"

namespace openefs::control {

using ConnectObjects = std::function<absl::StatusOr<std::unique_ptr<ObjectStore>>(
    S3Options, std::shared_ptr<StopSignal>)>;

struct BucketOptions {
  std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>();
  S3Patience patience = {};
  ConnectObjects connect = MakeS3Store;
  std::shared_ptr<RequestMeter> meter = std::make_shared<RequestMeter>();
  // The server may be a copy that is to become the bucket, so its losses count without a mark.
  bool is_on_trial = false;
};

class Bucket {
 public:
  // INVALID_ARGUMENT names a malformed option. Sends no request. `metadata` outlives the bucket.
  static absl::StatusOr<Bucket> Connect(const pb::BucketAccess& access,
                                        metadata::MetadataClient* metadata,
                                        const BucketOptions& options);

  // NOT_FOUND: the bucket answers, and has none under this prefix.
  absl::StatusOr<pb::BucketConfig> ReadConfig() const;
  // Whether the bucket answers, and is the one of the record or a copy of it.
  absl::Status CheckConfig() const;
  // The same, but an older copy fails.
  absl::Status CheckIdentity() const;

  // Any server may have taken the object. Whoever gives up another copy needs UploadProver too.
  absl::Status Put(BlobId id, std::string_view blob) const;
  // The same for the result of SealObject.
  absl::Status PutSealed(BlobId id, std::string object) const;

  // DATA_LOSS: the object is missing or changed, and CheckIdentity has passed since. An emptied or
  // replaced bucket is UNAVAILABLE, as it may only be the wrong server. An object that IsArchived
  // is not lost, and UNAVAILABLE too.
  absl::StatusOr<std::string> Read(BlobId id, uint32_t blob_length, uint32_t offset,
                                   uint32_t length) const;

  struct Object {
    BlobId id;
    uint64_t bytes = 0;
    bool may_be_archived = false;
  };
  // In the order of their ids, without objects of other names. Fewer than `limit` are the last.
  absl::StatusOr<std::vector<Object>> ListAfter(BlobId after, size_t limit) const;

  bool IsAt(const pb::BucketRecord& record) const {
    return record.id() == id_ && record.location().endpoint() == endpoint_;
  }
  const std::string& id() const { return id_; }
  const SealingKey& key() const { return key_; }
  StoreMarks& marks() const { return *marks_; }
  RequestMeter& meter() const { return *meter_; }
  // It writes in the bucket's default storage class.
  ObjectStore& store() const { return *store_; }

 private:
  Bucket(const pb::BucketAccess& access, std::shared_ptr<RequestMeter> meter)
      : id_(access.bucket().id()),
        url_(access.bucket().location().url()),
        endpoint_(access.bucket().location().endpoint()),
        key_(access.object_key()),
        meter_(std::move(meter)) {}

  std::string id_;
  std::string url_;
  std::string endpoint_;
  SealingKey key_;
  bool is_on_trial_ = false;
  std::shared_ptr<RequestMeter> meter_;
  std::unique_ptr<ObjectStore> store_;
  std::unique_ptr<ObjectStore> ia_store_;
  std::unique_ptr<ObjectStore> archive_store_;
  std::unique_ptr<StoreMarks> marks_;  // in store_
};

}  // namespace openefs::control
