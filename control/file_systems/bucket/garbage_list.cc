#include "control/file_systems/bucket/garbage_list.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/blob_ids.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "control/file_systems/bucket/object_format.h"

namespace openefs::control {
namespace {

constexpr int kLeastEntriesInPart = 4'096;
constexpr size_t kMaxPartBytes = 1 << 20;
constexpr size_t kListNameBytes = 8;
// What is left goes a day later.
constexpr size_t kMostDeletedParts = 4'096;

std::string PartName(const std::string& list, uint32_t part) {
  return absl::StrCat(kGarbageLists, list, "-", part);
}

}  // namespace

absl::StatusOr<std::optional<uint64_t>> GarbageReader::SinceRound(const Bucket& bucket, BlobId id) {
  const auto is_before = [id](const auto& entry) { return FromProto(entry.id()) < id; };
  while (next_part_ < parts_ && (part_.entries().empty() || is_before(*part_.entries().rbegin()))) {
    const std::string name = PartName(name_, next_part_);
    const absl::StatusOr<std::string> sealed = bucket.store().Get(name, 0, kMaxPartBytes);
    if (!sealed.ok() && !absl::IsNotFound(sealed.status()) && !IsArchived(sealed.status()))
      return sealed.status();
    if (!part_.ParseFromString(bucket.key().Open(sealed.value_or(""), name).value_or("")))
      part_.Clear();
    ++next_part_;
  }
  const auto entry = std::ranges::partition_point(part_.entries(), is_before);
  if (entry == part_.entries().end() || FromProto(entry->id()) != id)
    return std::optional<uint64_t>();
  return std::optional(entry->since_round());
}

GarbageWriter::GarbageWriter()
    : name_(absl::BytesToHexString(SystemRandom::Get()->Bytes(kListNameBytes))) {}

void GarbageWriter::Add(BlobId id, uint64_t since_round) {
  pb::GarbagePart::Entry& entry = *part_.add_entries();
  *entry.mutable_id() = ToProto(id);
  entry.set_since_round(since_round);
}

absl::Status GarbageWriter::Flush(const Bucket& bucket, bool all) {
  if (part_.entries_size() < (all ? 1 : kLeastEntriesInPart)) return absl::OkStatus();
  const std::string name = PartName(name_, parts_);
  OPENEFS_RETURN_IF_ERROR(
      bucket.store().Put(name, bucket.key().Seal(part_.SerializeAsString(), name)));
  part_.Clear();
  ++parts_;
  return absl::OkStatus();
}

absl::Status DeleteOtherGarbageLists(const Bucket& bucket, const std::string& kept) {
  OPENEFS_ASSIGN_OR_RETURN(const auto page,
                           bucket.store().ListAfter(kGarbageLists, "", kMostDeletedParts));
  for (const auto& [name, bytes] : page) {
    if (!name.starts_with(absl::StrCat(kGarbageLists, kept, "-")))
      OPENEFS_RETURN_IF_ERROR(bucket.store().Delete(name));
  }
  return absl::OkStatus();
}

}  // namespace openefs::control
