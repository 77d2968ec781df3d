// Keys of the records in proto/home_directories.proto.
#pragma once

#include <cstdint>
#include <string>

namespace openefs::home_directory_keys {

// ---- UserGroups

inline std::string AllUserGroups() { return "user-groups/"; }
inline std::string UserGroupsIn(const std::string& account) {
  return AllUserGroups() + account + "/";
}
// Leading zeros keep the keys in the order of the uids.
inline std::string UserGroups(const std::string& account, uint32_t uid) {
  constexpr size_t kDigits = 10;
  const std::string number = std::to_string(uid);
  return UserGroupsIn(account) + std::string(kDigits - number.size(), '0') + number;
}

// ---- UserGroupTable

inline std::string UserGroupTables() { return "user-group-table/"; }
inline std::string UserGroupTable(const std::string& account) {
  return UserGroupTables() + account;
}

// ---- DefaultQuotaGaps

inline std::string AllDefaultQuotaGaps() { return "default-quota-gaps/"; }
inline std::string DefaultQuotaGaps(const std::string& account, const std::string& file_system) {
  return AllDefaultQuotaGaps() + account + "/" + file_system;
}

}  // namespace openefs::home_directory_keys
