#include "datastore/node/adopted_places.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/files.h"
#include "common/spare_copy.h"

namespace openefs::datastore {
namespace {

constexpr size_t kMaxPlacesBytes = size_t{4} << 20;  // 65,536 groups of some 20 bytes

}  // namespace

absl::StatusOr<std::unique_ptr<AdoptedPlaces>> AdoptedPlaces::Open(std::string path) {
  std::unique_ptr<AdoptedPlaces> places(new AdoptedPlaces(std::move(path)));
  const absl::StatusOr<std::string> bytes = ReadDurableFile(places->path_, kMaxPlacesBytes);
  if (absl::IsNotFound(bytes.status())) return places;
  if (!bytes.ok()) return bytes.status();
  pb::AdoptPlacesRequest known;
  const bool parses = known.ParseFromString(*bytes);
  // Either may be the newer one, and a membership that is too high only keeps data.
  const std::optional<std::string> spare = ReadSpareCopy(places->path_);
  if (!parses) known.Clear();
  if (spare.has_value() ? !known.MergeFromString(*spare) : !parses) {
    return absl::FailedPreconditionError(absl::StrCat(places->path_, " is damaged"));
  }
  if (!spare.has_value()) KeepSpareCopy(places->path_).IgnoreError();
  MutexLock lock(places->mu_);
  for (const auto& adoption : known.adoptions()) {
    uint64_t& membership = places->memberships_[adoption.placement_group()];
    membership = std::max(membership, adoption.membership());
  }
  return places;
}

absl::Status AdoptedPlaces::Adopt(const pb::AdoptPlacesRequest& request) {
  MutexLock writing(writing_);
  std::map<uint32_t, uint64_t> next;
  {
    MutexLock lock(mu_);
    next = memberships_;
  }
  for (const auto& adoption : request.adoptions()) {
    uint64_t& membership = next[adoption.placement_group()];
    membership = std::max(membership, adoption.membership());
  }
  pb::AdoptPlacesRequest all;
  for (const auto& [group, membership] : next) {
    pb::AdoptPlacesRequest::Adoption* adoption = all.add_adoptions();
    adoption->set_placement_group(group);
    adoption->set_membership(membership);
  }
  if (absl::Status written = WriteFileDurably(path_, all.SerializeAsString()); !written.ok()) {
    return written;
  }
  KeepSpareCopy(path_).IgnoreError();
  MutexLock lock(mu_);
  memberships_ = std::move(next);
  return absl::OkStatus();
}

bool AdoptedPlaces::MayDelete(uint32_t placement_group, uint64_t membership) const {
  MutexLock lock(mu_);
  const auto adopted = memberships_.find(placement_group);
  return adopted == memberships_.end() || adopted->second <= membership;
}

}  // namespace openefs::datastore
