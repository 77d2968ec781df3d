#include "control/file_systems/bucket/upload_prover.h"

#include <algorithm>
#include <string>

#include "control/file_systems/bucket/object_format.h"

namespace openefs::control {
namespace {

absl::Status CheckListed(const ObjectStore::Page& page, BlobId id, uint32_t blob_length) {
  const std::string name = ObjectName(id);
  const auto found = page.find(name);
  if (found != page.end() && found->second.bytes == ObjectBytes(blob_length))
    return absl::OkStatus();
  return absl::UnavailableError("the bucket lacks " + name + ", which a server has just accepted");
}

}  // namespace

absl::Status UploadProver::Prove(const Bucket& bucket, BlobId id, uint32_t blob_length) {
  Upload own{&bucket, id, blob_length};
  {
    MutexLock lock(mu_);
    waiting_.push_back(&own);
  }
  MutexLock proving(proving_);
  if (own.result.has_value()) return *own.result;
  const std::vector<Upload*> uploads = TakeAllLike(own);
  const std::string first = ObjectName(std::ranges::min(uploads, {}, &Upload::id)->id);
  const absl::StatusOr<ObjectStore::Page> page = bucket.marks().List(
      ClassPrefix(id), first.substr(0, first.size() - 1), ObjectStore::Proof::kNewMark);
  for (Upload* upload : uploads) {
    upload->result =
        page.ok() ? CheckListed(*page, upload->id, upload->blob_length) : page.status();
  }
  return own.result.value_or(absl::InternalError("an upload was left out of its own proof"));
}

std::vector<UploadProver::Upload*> UploadProver::TakeAllLike(const Upload& upload) {
  MutexLock lock(mu_);
  std::vector<Upload*> taken;
  std::erase_if(waiting_, [&](Upload* other) {
    if (other->bucket != upload.bucket || other->id.storage_class() != upload.id.storage_class())
      return false;
    taken.push_back(other);
    return true;
  });
  return taken;
}

}  // namespace openefs::control
