#include "cli/user_groups/name_service.h"

#include <grp.h>
#include <pwd.h>

#include <algorithm>
#include <cerrno>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/files.h"
#include "control/core/resources/owner_names.h"

namespace openefs::cli {
namespace {

// For a null result. getpwnam(3) lists what services set errno to if there is no such entry.
absl::Status NameServiceError() {
  if (errno == 0 || errno == ENOENT || errno == ESRCH) return absl::NotFoundError("not found");
  return absl::UnavailableError(absl::ErrnoToStatus(errno, "the lookup failed").message());
}

absl::StatusOr<HostUser> ToHostUser(const passwd* entry) {
  if (entry == nullptr) return NameServiceError();
  return HostUser{entry->pw_name, entry->pw_uid, entry->pw_gid};
}

// Some services copy a name to the stack, and abort the process if it is very long.
template <typename Entry>
const Entry* LookUpName(Entry* (*look_up)(const char*), const std::string& name) {
  errno = 0;
  return name.size() > control::kMaxOwnerNameBytes ? nullptr : look_up(name.c_str());
}

}  // namespace

absl::StatusOr<HostUser> FindHostUser(const std::string& name) {
  return ToHostUser(LookUpName(::getpwnam, name));
}

absl::StatusOr<HostUser> FindHostUser(uint32_t uid) {
  errno = 0;
  return ToHostUser(::getpwuid(uid));
}

absl::StatusOr<std::vector<std::string>> MembersOfHostGroup(const std::string& group) {
  const struct group* const entry = LookUpName(::getgrnam, group);
  if (entry == nullptr) return NameServiceError();
  std::vector<std::string> members;
  for (char** member = entry->gr_mem; *member != nullptr; ++member) members.emplace_back(*member);
  return members;
}

absl::StatusOr<uint32_t> FindHostGroup(const std::string& name) {
  const group* const entry = LookUpName(::getgrnam, name);
  if (entry == nullptr) return NameServiceError();
  return entry->gr_gid;
}

std::string NameOfHostGroup(uint32_t gid) {
  const group* const entry = ::getgrgid(gid);
  return entry == nullptr ? "" : entry->gr_name;
}

std::vector<uint32_t> GroupsOfHostUser(const HostUser& user) {
  constexpr int kLinuxMaxGroups = 65'536;
  static std::vector<gid_t> gids(kLinuxMaxGroups);
  int count = kLinuxMaxGroups;
  // If there are more, it fills the buffer and returns their number.
  (void)::getgrouplist(user.name.c_str(), user.gid, gids.data(), &count);
  return {gids.begin(), gids.begin() + std::clamp(count, 0, kLinuxMaxGroups)};
}

std::vector<HostUser> ListHostUsers() {
  std::vector<HostUser> users;
  ::setpwent();
  while (const passwd* const entry = ::getpwent()) users.push_back(*ToHostUser(entry));
  ::endpwent();
  return users;
}

std::string DirectoryServiceOfHost() {
  constexpr absl::string_view kLocal[] = {"files",      "compat",     "systemd",
                                          "altfiles",   "usrfiles",   "db",
                                          "extrausers", "mymachines", "cache"};
  const std::string text = ReadSmallFile("/etc/nsswitch.conf").value_or("");
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    line = absl::StripAsciiWhitespace(line.substr(0, line.find('#')));
    if (!absl::ConsumePrefix(&line, "passwd:")) continue;
    for (absl::string_view word : absl::StrSplit(line, absl::ByAnyChar(" \t"), absl::SkipEmpty())) {
      const bool is_action = word.find_first_of("[=]") != absl::string_view::npos;
      if (!is_action && std::ranges::count(kLocal, word) == 0) return std::string(word);
    }
  }
  return "";
}

// systemd's UIDS-GIDS.md: from systemd-homed's users over dynamic users to nobody.
bool IsSystemdUser(uint32_t uid) {
  return (uid >= 60'001 && uid <= 60'577) || (uid >= 61'184 && uid <= 65'519) || uid == 65'534;
}

}  // namespace openefs::cli
