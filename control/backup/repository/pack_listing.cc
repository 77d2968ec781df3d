#include "control/backup/repository/pack_listing.h"

#include <algorithm>
#include <vector>

#include "absl/strings/strip.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/task_group.h"
#include "control/backup/repository/encoding.h"
#include "control/backup/repository/pack.h"

namespace openefs::control {
namespace {

constexpr char kDamageSuffix[] = "-damaged";

}  // namespace

bool PackListing::IsHealthy(const std::string& id, uint64_t chunk_bytes) const {
  const auto found = bytes.find(id);
  return found != bytes.end() && found->second > kFrameOverheadBytes + chunk_bytes &&
         !damaged.contains(id);
}

uint32_t PackListing::NextGeneration() const {
  uint32_t highest = 0;
  for (const auto& [id, size] : bytes) highest = std::max(highest, GenerationOfPack(id));
  return std::min(highest, UINT32_MAX - 1) + 1;
}

absl::StatusOr<PackListing> ListPacks(const Repository& repository, const std::string& file_system,
                                      bool is_proven) {
  PackListing listing;
  const std::string prefix = PackPrefix(file_system);
  const auto collect = [&](const std::string& name, ListedObject object) {
    absl::string_view hex = absl::StripPrefix(name, prefix);
    const bool is_record = absl::ConsumeSuffix(&hex, kDamageSuffix);
    const std::optional<std::string> id = ParseObjectId(std::string(hex));
    if (id.has_value() && is_record) listing.damaged.insert(*id);
    if (id.has_value() && !is_record) listing.bytes[*id] = object.bytes;
    if (id.has_value() && !is_record && object.may_be_archived) listing.may_be_archived.insert(*id);
    return absl::OkStatus();
  };
  if (!is_proven) {
    OPENEFS_RETURN_IF_ERROR(repository.store().ListWithSizes(prefix, collect));
    return listing;
  }
  OPENEFS_ASSIGN_OR_RETURN(const auto page,
                           repository.store().ListProven(prefix, "", ObjectStore::Proof::kNewMark));
  for (const auto& [name, object] : page) OPENEFS_RETURN_IF_ERROR(collect(name, object));
  return listing;
}

absl::Status RecordDamagedPacks(const Repository& repository, const std::string& file_system,
                                const std::set<std::string>& ids) {
  ObjectStore& store = repository.store();
  const std::vector<std::string> packs(ids.begin(), ids.end());
  return RunInParallel(packs.size(), kParallelSmallRequests, [&](size_t i) {
    absl::Status read = store.Get(PackName(file_system, packs[i]), 0, 1).status();
    if (absl::IsNotFound(read)) return absl::OkStatus();
    if (absl::IsUnavailable(read)) return read;  // it may only be missing from another server
    return store.Create(DamageRecordName(file_system, packs[i]), EncodeObjectFrame(""));
  });
}

std::string DamageRecordName(const std::string& file_system, const std::string& id) {
  return PackName(file_system, id) + kDamageSuffix;
}

}  // namespace openefs::control
