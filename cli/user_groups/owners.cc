#include "cli/user_groups/owners.h"

#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/input/efs_command.h"
#include "cli/user_groups/memberships.h"
#include "cli/user_groups/name_service.h"
#include "common/assign_or_return.h"
#include "control/core/resources/owner_names.h"

namespace openefs::cli {
namespace {

absl::StatusOr<uint32_t> FindOwnerOnHost(OwnerKind kind, const std::string& name) {
  if (kind == OwnerKind::kGroup) return FindHostGroup(name);
  OPENEFS_ASSIGN_OR_RETURN(const HostUser user, FindHostUser(name));
  return user.uid;
}

uint32_t OwnerIdOf(const boost::json::value& item) {
  return item.at(item.as_object().contains("Uid") ? "Uid" : "Gid").to_number<uint32_t>();
}

}  // namespace

absl::StatusOr<uint32_t> FindOwnerId(EfsCalls& calls, OwnerKind kind, const std::string& text) {
  if (uint32_t id = 0; absl::SimpleAtoi(text, &id)) return id;
  const std::string subject = (kind == OwnerKind::kUser ? "user " : "group ") + QuotedName(text);
  OPENEFS_ASSIGN_OR_RETURN(const control::OwnerNames uploaded,
                           control::ReadOwnerNames(calls.records(), calls.account()));
  std::optional<uint32_t> found;
  for (const auto& [id, name] : kind == OwnerKind::kUser ? uploaded.users : uploaded.groups) {
    if (name != text) continue;
    if (found.has_value()) {
      return absl::InvalidArgumentError(
          absl::StrCat(subject, " has the ids ", *found, " and ", id, ": give the number"));
    }
    found = id;
  }
  if (found.has_value()) return *found;
  const absl::StatusOr<uint32_t> on_host = FindOwnerOnHost(kind, text);
  if (on_host.ok()) return on_host;
  return absl::NotFoundError(
      absl::StrCat(subject, " is not a numeric id, and ",
                   absl::IsNotFound(on_host.status())
                       ? "neither this host nor `openefs user-groups set` knows that name"
                       : on_host.status().message()));
}

std::string OwnerNameOf(const boost::json::value& item) {
  if (std::string uploaded = TextOf(item, "OwnerName"); !uploaded.empty()) return uploaded;
  if (!item.as_object().contains("Uid")) return NameOfHostGroup(OwnerIdOf(item));
  return FindHostUser(OwnerIdOf(item)).value_or(HostUser()).name;
}

std::string OwnerTextOf(const boost::json::value& item) {
  return control::OwnerText(OwnerIdOf(item), OwnerNameOf(item));
}

}  // namespace openefs::cli
