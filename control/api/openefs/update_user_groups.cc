#include <map>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/user_groups.h"
#include "control/api/efs/errors.h"
#include "control/api/openefs/actions.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/metadata_error.h"
#include "proto/home_directories.pb.h"
#include "proto/home_directory_keys.h"

namespace openefs::control::api {
namespace {

using GroupsByKey = std::map<std::string, pb::UserGroups>;

std::variant<GroupsByKey, ApiError> ReadUsersOfUpdate(const efs::Call& call) {
  GroupsByKey users;
  for (const efs::Input& user : call.input.Parts("Users")) {
    const auto uid = static_cast<uint32_t>(user.Number("Uid"));
    const std::vector<int64_t> listed = user.Numbers("Gids");
    const std::set<uint32_t> gids(listed.begin(), listed.end());
    if (uid == 0 || gids.contains(0))
      return efs::BadRequest("Users: user 0 gets no groups, and no user gets group 0.");
    const auto [entry, is_new] =
        users.try_emplace(home_directory_keys::UserGroups(call.caller.account, uid));
    if (!is_new) return efs::BadRequest(absl::StrCat("Users: user ", uid, " is listed twice."));
    entry->second.mutable_gids()->Add(gids.begin(), gids.end());
  }
  return users;
}

// The users' records need no conditions, because every change of one also changes `table`.
void WriteChangedUsers(Draft& draft, const GroupsByKey& users, pb::UserGroupTable& table) {
  if (users.empty()) return;
  std::vector<std::string> keys;
  for (const auto& [key, user] : users) keys.push_back(key);
  for (const metadata::Record& record : draft.Look(keys)) {
    const pb::UserGroups& now = users.at(record.key);
    if (record.value == now.SerializeAsString()) continue;
    pb::UserGroups old;
    if (!old.ParseFromString(record.value)) old.Clear();
    const bool stays = !now.gids().empty();
    table.set_users(table.users() + (stays ? 1 : 0) - (record.revision != 0 ? 1 : 0));
    table.set_memberships(table.memberships() + now.gids_size() - old.gids_size());
    table.set_changes(table.changes() + 1);
    stays ? draft.Put(record.key, now) : draft.Remove(record.key);
  }
}

}  // namespace

// Replaces the groups of some users. One without groups is removed.
ApiResult UpdateUserGroups(const efs::Call& call) {
  const auto users = ReadUsersOfUpdate(call);
  if (const auto* error = std::get_if<ApiError>(&users)) return *error;
  const std::string key = home_directory_keys::UserGroupTable(call.caller.account);
  auto table = call.records.Find<pb::UserGroupTable>(key).value_or(pb::UserGroupTable());
  WriteChangedUsers(call.records, std::get<GroupsByKey>(users), table);
  if (table.users() > kMaxTableUsers || table.memberships() > kMaxTableMemberships) {
    return efs::BadRequest(absl::StrCat("An account has at most ", kMaxTableUsers, " users with ",
                                        kMaxTableMemberships, " memberships together."));
  }
  if (call.input.Flag("EndsUpload")) {
    const absl::StatusOr<uint64_t> now_ms = ClusterTimeMs(call.services.metadata);
    if (!now_ms.ok()) return ErrorOf(now_ms.status());
    table.set_uploaded_ms(*now_ms);
  }
  call.records.Put(key, table);
  return efs::Reply(200, {{"NumberOfUsers", table.users()}});
}

}  // namespace openefs::control::api
