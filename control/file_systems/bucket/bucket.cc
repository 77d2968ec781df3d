#include "control/file_systems/bucket/bucket.h"

#include <optional>
#include <utility>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/file_systems/bucket/object_format.h"
#include "proto/bucket_keys.h"

namespace openefs::control {
namespace {

constexpr size_t kMaxConfigBytes = 4'096;
// Bytes may be damaged on their way, and an object that is read as such fails a program.
constexpr int kReadsBeforeLoss = 5;

absl::StatusOr<std::unique_ptr<ObjectStore>> ConnectWithClass(const pb::BucketAccess& access,
                                                              const BucketOptions& options,
                                                              const std::string& storage_class) {
  const pb::StoreLocation& location = access.bucket().location();
  S3Options s3{.url = location.url(),
               .endpoint = location.endpoint(),
               .region = location.region(),
               .credentials = std::nullopt,
               .ca_pem = location.ca_pem(),
               .addressing = location.addressing(),
               .storage_class = storage_class,
               .patience = options.patience};
  if (!access.key().access_key().empty())
    s3.credentials = {access.key().access_key(), access.key().secret_key()};
  OPENEFS_ASSIGN_OR_RETURN(auto store, options.connect(std::move(s3), options.signal));
  return MakeMeteredStore(std::move(store), options.meter);
}

absl::StatusOr<pb::BucketConfig> ReadBucketConfig(ObjectStore& store, const std::string& url) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string bytes, store.Get(kBucketConfig, 0, kMaxConfigBytes));
  pb::BucketConfig config;
  if (config.ParseFromString(bytes) && config.format() == kBucketFormat) return config;
  return absl::UnavailableError(url + ": the object " + kBucketConfig + " is malformed");
}

absl::Status CheckBucketConfig(ObjectStore& store, const std::string& url, const std::string& id) {
  const absl::StatusOr<pb::BucketConfig> config = ReadBucketConfig(store, url);
  if (IsArchived(config.status())) return absl::UnavailableError(config.status().message());
  if (!config.ok() && !absl::IsNotFound(config.status())) return config.status();
  if (config.ok() && config->id() == id) return absl::OkStatus();
  return absl::UnavailableError(url + " lacks this cluster's object " + kBucketConfig +
                                ": it was emptied, or is another bucket");
}

}  // namespace

absl::StatusOr<Bucket> Bucket::Connect(const pb::BucketAccess& access,
                                       metadata::MetadataClient* metadata,
                                       const BucketOptions& options) {
  if (access.object_key().size() != SealingKey::kBytes)
    return absl::InvalidArgumentError("the key of the bucket's objects is malformed");
  Bucket bucket(access, options.meter);
  bucket.is_on_trial_ = options.is_on_trial;
  OPENEFS_ASSIGN_OR_RETURN(bucket.store_, ConnectWithClass(access, options, ""));
  OPENEFS_ASSIGN_OR_RETURN(bucket.ia_store_,
                           ConnectWithClass(access, options, access.bucket().ia_class()));
  OPENEFS_ASSIGN_OR_RETURN(bucket.archive_store_,
                           ConnectWithClass(access, options, access.bucket().archive_class()));
  MarksLayout layout{bucket_keys::kMark,
                     {},
                     bucket.url_,
                     [store = bucket.store_.get(), url = bucket.url_, id = bucket.id_] {
                       return CheckBucketConfig(*store, url, id);
                     }};
  for (const uint16_t group : kBucketGroups)
    layout.places.push_back(ClassPrefix(BlobId::Make(group, 0, 0)));
  bucket.marks_ = std::make_unique<StoreMarks>(
      bucket.store_.get(), metadata::RecordStore(metadata, options.signal), std::move(layout));
  return bucket;
}

absl::StatusOr<pb::BucketConfig> Bucket::ReadConfig() const {
  return ReadBucketConfig(*store_, url_);
}

absl::Status Bucket::CheckConfig() const { return CheckBucketConfig(*store_, url_, id_); }

absl::Status Bucket::CheckIdentity() const {
  OPENEFS_RETURN_IF_ERROR(CheckConfig());
  return marks_->CheckAllPlaces();
}

absl::Status Bucket::Put(BlobId id, std::string_view blob) const {
  return PutSealed(id, SealObject(key_, id, blob));
}

absl::Status Bucket::PutSealed(BlobId id, std::string object) const {
  ObjectStore& store = id.storage_class() == StorageClass::kArchive ? *archive_store_ : *ia_store_;
  return store.Put(ObjectName(id), std::move(object));
}

absl::StatusOr<std::string> Bucket::Read(BlobId id, uint32_t blob_length, uint32_t offset,
                                         uint32_t length) const {
  const FrameRange range(id, blob_length, offset, length);
  const std::string name = ObjectName(id);
  absl::StatusOr<std::string> bytes;
  for (int read = 0; read < kReadsBeforeLoss; ++read) {
    bytes = store_->Get(name, range.object_offset(), range.object_bytes());
    if (IsArchived(bytes.status()))
      return AsArchived(absl::UnavailableError(bytes.status().message()));
    if (absl::IsNotFound(bytes.status())) {
      bytes = absl::DataLossError(name + " is missing");
    } else if (bytes.ok()) {
      bytes = range.Open(key_, *bytes);
    }
    if (!absl::IsDataLoss(bytes.status())) return bytes;
    // Between the reads, as the right server may return at any moment.
    if (read > 0) OPENEFS_RETURN_IF_ERROR(CheckConfig());
    if (read > 0 && !is_on_trial_) OPENEFS_RETURN_IF_ERROR(marks_->Check(name));
  }
  return bytes;
}

absl::StatusOr<std::vector<Bucket::Object>> Bucket::ListAfter(BlobId after, size_t limit) const {
  std::vector<Object> objects;
  for (std::string last = ObjectName(after); objects.size() < limit;) {
    const size_t wanted = limit - objects.size();
    OPENEFS_ASSIGN_OR_RETURN(const auto page, store_->ListAfter(kDataObjects, last, wanted));
    for (const auto& [name, object] : page) {
      if (const auto id = BlobOfObject(name))
        objects.push_back({*id, object.bytes, object.may_be_archived});
      last = name;
    }
    if (page.size() < wanted) break;
  }
  return objects;
}

}  // namespace openefs::control
