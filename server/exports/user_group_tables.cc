#include "server/exports/user_group_tables.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "proto/home_directories.pb.h"
#include "proto/home_directory_keys.h"
#include "server/nfs4/user_groups.h"

namespace openefs::nfs4 {

bool UserGroupTables::Take(const metadata::Record& record) {
  absl::string_view key = record.key;
  if (!absl::ConsumePrefix(&key, home_directory_keys::AllUserGroups())) return false;
  const std::pair<std::string, std::string> account_and_uid = absl::StrSplit(key, '/');
  uint32_t uid = 0;
  if (!absl::SimpleAtoi(account_and_uid.second, &uid)) return true;
  pb::UserGroups user;
  // A record that is gone is empty, and a damaged one grants nothing.
  if (!user.ParseFromString(record.value)) user.Clear();
  TableOf(account_and_uid.first)->Set(uid, {user.gids().begin(), user.gids().end()});
  return true;
}

std::shared_ptr<const UserGroups> UserGroupTables::For(const pb::EfsFileSystem& file_system) {
  return file_system.user_groups() ? TableOf(file_system.account()) : nullptr;
}

std::shared_ptr<UserGroups> UserGroupTables::TableOf(const std::string& account) {
  MutexLock lock(mu_);
  std::shared_ptr<UserGroups>& table = tables_[account];
  if (table == nullptr) table = std::make_shared<UserGroups>();
  return table;
}

}  // namespace openefs::nfs4
