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

// ---- FullQuotas

inline std::string AllFullQuotas() { return "full-quotas/"; }
inline std::string FullQuotas(const std::string& account, const std::string& file_system) {
  return AllFullQuotas() + account + "/" + file_system;
}

// ---- OwnerNames

inline std::string OwnerNamesIn(const std::string& account) {
  return "owner-names/" + account + "/";
}
inline std::string OwnerNames(const std::string& account, uint32_t part) {
  return OwnerNamesIn(account) + std::to_string(part);
}

}  // namespace openefs::home_directory_keys
