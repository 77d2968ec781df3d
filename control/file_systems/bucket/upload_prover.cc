#include "control/file_systems/bucket/upload_prover.h"

#include <algorithm>
#include <string>
#include <utility>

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

bool UploadProver::Add(Upload upload) {
  MutexLock lock(mu_);
  waiting_.push_back(std::move(upload));
  return !std::exchange(is_proving_, true);
}

void UploadProver::ProveAll() {
  for (std::vector<Upload> uploads = TakeSome(); !uploads.empty(); uploads = TakeSome()) {
    const BlobId first = std::ranges::min_element(uploads, {}, &Upload::id)->id;
    const std::string name = ObjectName(first);
    const absl::StatusOr<ObjectStore::Page> page = uploads.front().bucket->marks().List(
        ClassPrefix(first), name.substr(0, name.size() - 1), ObjectStore::Proof::kNewMark);
    for (Upload& upload : uploads)
      upload.done(page.ok() ? CheckListed(*page, upload.id, upload.blob_length) : page.status());
  }
}

std::vector<UploadProver::Upload> UploadProver::TakeSome() {
  MutexLock lock(mu_);
  is_proving_ = !waiting_.empty();
  std::vector<Upload> taken;
  for (Upload& upload : std::exchange(waiting_, {})) {
    const bool joins =
        taken.empty() || (upload.bucket == taken.front().bucket &&
                          upload.id.storage_class() == taken.front().id.storage_class());
    (joins ? taken : waiting_).push_back(std::move(upload));
  }
  return taken;
}

}  // namespace openefs::control
