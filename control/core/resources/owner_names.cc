#include "control/core/resources/owner_names.h"

#include <set>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/text.h"
#include "control/core/records/typed_records.h"
#include "proto/home_directories.pb.h"
#include "proto/home_directory_keys.h"

namespace openefs::control {
namespace {

// An id's remainder chooses its record. A prime also spreads ids that were given out in strides.
constexpr uint32_t kOwnerNameParts = 61;
constexpr size_t kOwnerNamePartBytes = 60'000;
constexpr size_t kOwnerNameOverheadBytes = 12;

using StoredNames = google::protobuf::Map<uint32_t, std::string>;

void TakeOwnerNames(const pb::OwnerNames& part, OwnerNames& names) {
  for (const auto& each : part.users()) names.users[each.first] = each.second;
  for (const auto& each : part.groups()) names.groups[each.first] = each.second;
}

void MergeOwnerNames(const NamesById& added, NamesById& known) {
  std::set<std::string_view> taken;
  for (const auto& [id, name] : added) taken.insert(name);
  std::erase_if(known, [&](const auto& each) { return taken.contains(each.second); });
  for (const auto& [id, name] : added) {
    if (!name.empty() && name.size() <= kMaxOwnerNameBytes && EscapeUnprintable(name) == name)
      known[id] = name;
  }
}

std::vector<pb::OwnerNames> SplitOwnerNames(const OwnerNames& names) {
  std::vector<pb::OwnerNames> parts(kOwnerNameParts);
  std::vector<size_t> bytes(kOwnerNameParts);
  const auto place = [&](const NamesById& all, StoredNames* (pb::OwnerNames::*kind)()) {
    for (const auto& [id, name] : all) {
      const uint32_t part = id % kOwnerNameParts;
      bytes[part] += name.size() + kOwnerNameOverheadBytes;
      if (bytes[part] <= kOwnerNamePartBytes) (*(parts[part].*kind)())[id] = name;
    }
  };
  place(names.users, &pb::OwnerNames::mutable_users);
  place(names.groups, &pb::OwnerNames::mutable_groups);
  return parts;
}

}  // namespace

absl::StatusOr<OwnerNames> ReadOwnerNames(metadata::RecordStore& records,
                                          const std::string& account) {
  OwnerNames names;
  OPENEFS_RETURN_IF_ERROR(ForEachParsedRecord<pb::OwnerNames>(
      records, home_directory_keys::OwnerNamesIn(account), [&](const pb::OwnerNames& part) {
        TakeOwnerNames(part, names);
        return absl::OkStatus();
      }));
  return names;
}

absl::StatusOr<bool> AddOwnerNames(metadata::RecordStore& records, const std::string& account,
                                   const OwnerNames& names) {
  OPENEFS_ASSIGN_OR_RETURN(const OwnerNames before, ReadOwnerNames(records, account));
  OwnerNames now = before;
  MergeOwnerNames(names.users, now.users);
  MergeOwnerNames(names.groups, now.groups);
  if (now.users == before.users && now.groups == before.groups) return false;
  const std::vector<pb::OwnerNames> parts = SplitOwnerNames(now);
  for (uint32_t part = 0; part < kOwnerNameParts; ++part) {
    OPENEFS_RETURN_IF_ERROR(Decide(records, [&](Draft& draft) {
      const std::string key = home_directory_keys::OwnerNames(account, part);
      if (parts[part].ByteSizeLong() == 0 && draft.FindText(key).empty()) return false;
      draft.Put(key, parts[part]);
      return true;
    }));
  }
  return true;
}

std::string OwnerNameFinder::Find(NamesById OwnerNames::*kind, uint32_t id) {
  const auto [part, is_new] = parts_.try_emplace(id % kOwnerNameParts);
  if (is_new) {
    const std::string key = home_directory_keys::OwnerNames(account_, part->first);
    TakeOwnerNames(ReadTyped<pb::OwnerNames>(records_, key).value_or(pb::OwnerNames()),
                   part->second);
  }
  const NamesById& names = part->second.*kind;
  const auto found = names.find(id);
  return found == names.end() ? "" : found->second;
}

std::string OwnerText(uint64_t id, const std::string& name) {
  return name.empty() ? absl::StrCat(id) : absl::StrCat(id, " (", name, ")");
}

}  // namespace openefs::control
