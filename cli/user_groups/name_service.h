// This host's users and groups, as the C library finds them through /etc/nsswitch.conf. One thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace openefs::cli {

struct HostUser {
  std::string name;
  uint32_t uid = 0;
  uint32_t gid = 0;
};

// NOT_FOUND: there is none. UNAVAILABLE: a service does not answer.
absl::StatusOr<HostUser> FindHostUser(const std::string& name);
absl::StatusOr<HostUser> FindHostUser(uint32_t uid);
absl::StatusOr<std::vector<std::string>> MembersOfHostGroup(const std::string& group);
absl::StatusOr<uint32_t> FindHostGroup(const std::string& name);
// Empty: it is not known.
std::string NameOfHostGroup(uint32_t gid);

// What a login gets. It needs neither a list of all groups nor their members.
std::vector<uint32_t> GroupsOfHostUser(const HostUser& user);

// What `getent passwd` prints. A directory service may leave its users out.
std::vector<HostUser> ListHostUsers();

// The first source of users that is not on this host, such as "sss". Empty: there is none.
std::string DirectoryServiceOfHost();

// Whether systemd makes up such a user, who then is in no file and in no directory service.
bool IsSystemdUser(uint32_t uid);

}  // namespace openefs::cli
