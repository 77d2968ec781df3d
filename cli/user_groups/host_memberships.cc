#include "cli/user_groups/host_memberships.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/user_groups/getent_lists.h"
#include "cli/user_groups/name_service.h"
#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/limits.h"
#include "common/return_if_error.h"

namespace openefs::cli {
namespace {

// Each may cost a query. SSSD maps an Active Directory domain to 200,000.
constexpr uint32_t kMaxUidsOfRange = 1'000'000;

absl::StatusOr<GroupsOfUsers> ReadLocalAccounts() {
  constexpr size_t kMaxBytes = size_t{256} << 20;
  OPENEFS_ASSIGN_OR_RETURN(std::string passwd, ReadSmallFile("/etc/passwd", kMaxBytes));
  OPENEFS_ASSIGN_OR_RETURN(std::string group, ReadSmallFile("/etc/group", kMaxBytes));
  OPENEFS_ASSIGN_OR_RETURN(Memberships local, ParseMemberships({"/etc/passwd", std::move(passwd)},
                                                               {"/etc/group", std::move(group)}));
  return std::move(local.users);
}

class MembershipSearch {
 public:
  absl::Status Select(const std::string& selector) {
    if (selector.starts_with('@')) {
      AddMembers(selector.substr(1));
      return absl::OkStatus();
    }
    const std::pair<std::string, std::string> ends =
        absl::StrSplit(selector, absl::MaxSplits('-', 1));
    uint32_t first = 0;
    uint32_t last = 0;
    if (absl::SimpleAtoi(ends.first, &first) && absl::SimpleAtoi(ends.second, &last)) {
      return AddRange(first, last);
    }
    const bool is_uid = absl::SimpleAtoi(selector, &first);
    if (is_uid) named_uids_.insert(first);
    if (!(is_uid ? AddUid(first) : AddName(selector))) {
      read_.gaps.push_back("this host knows no user " + QuotedName(selector));
    }
    return absl::OkStatus();
  }

  void AddListed() {
    GroupsOfUsers listed;
    for (HostUser& user : ListHostUsers()) {
      listed.try_emplace(user.uid);
      Add(std::move(user));
    }
    if (const std::optional<std::string> service = UnlistedDirectoryService(listed)) {
      read_.gaps.push_back(absl::StrCat(
          "the directory service (", *service, ") lists no users, so none of them is added; ",
          "name them, as in --users 50000-59999, --users @research or --users-from FILE"));
    }
  }

  // False: there is no such user.
  bool AddUid(uint32_t uid) {
    absl::StatusOr<HostUser> user = FindHostUser(uid);
    if (absl::IsUnavailable(user.status())) read_.unanswered.insert(uid);
    return Take(absl::StrCat(uid), std::move(user));
  }

  // `local`: the accounts of /etc/passwd, if there is also a directory service.
  Memberships Finish(const GroupsOfUsers& local) && {
    for (const auto& [key, user] : users_) {
      std::vector<uint32_t> gids = GroupsOfHostUser(user);
      std::ranges::sort(gids);
      gids.erase(std::unique(gids.begin(), gids.end()), gids.end());
      NoteNames(user, gids);
      if (gids.size() > kMaxGroups && !AreOwnGroups(user, gids, local)) continue;
      std::vector<uint32_t>& all = read_.users[user.uid];
      all.insert(all.end(), gids.begin(), gids.end());
    }
    Normalize(read_.users);
    return std::move(read_);
  }

 private:
  void Add(HostUser user) {
    if (user.uid != 0) users_.try_emplace({user.uid, user.name}, user);
  }

  void NoteNames(const HostUser& user, const std::vector<uint32_t>& gids) {
    read_.names.users.try_emplace(user.uid, user.name);
    for (const uint32_t gid : gids) {
      if (!read_.names.groups.contains(gid)) read_.names.groups[gid] = NameOfHostGroup(gid);
    }
  }

  bool Take(const std::string& asked, absl::StatusOr<HostUser> user) {
    if (absl::IsNotFound(user.status())) return false;
    if (user.ok()) {
      Add(*std::move(user));
    } else if (failed_.insert(asked).second) {
      read_.gaps.push_back(absl::StrCat("user ", asked, ": ", user.status().message()));
    }
    return true;
  }

  bool AddName(const std::string& name) { return Take(QuotedName(name), FindHostUser(name)); }

  absl::Status AddRange(uint32_t first, uint32_t last) {
    if (last < first || last - first >= kMaxUidsOfRange) {
      return absl::InvalidArgumentError(absl::StrCat(
          first, "-", last, ": a range must ascend, and have at most ", kMaxUidsOfRange, " uids"));
    }
    bool has_users = false;
    for (uint64_t uid = first; uid <= last; ++uid) has_users |= AddUid(static_cast<uint32_t>(uid));
    if (!has_users) {
      read_.gaps.push_back(absl::StrCat("this host knows no user from ", first, " to ", last));
    }
    return absl::OkStatus();
  }

  void AddMembers(const std::string& group) {
    const absl::StatusOr<std::vector<std::string>> members = MembersOfHostGroup(group);
    const std::string subject = "group " + QuotedName(group);
    if (!members.ok()) {
      read_.gaps.push_back(absl::StrCat(subject, ": ", members.status().message()));
      return;
    }
    if (members->empty()) {
      read_.gaps.push_back(subject + " lists no members; name a range of uids, or a file of users");
    }
    for (const std::string& name : *members) {
      if (AddName(name)) continue;
      read_.warnings.push_back(
          absl::StrCat("this host knows no user ", QuotedName(name), ", whom ", subject, " lists"));
    }
  }

  // Groups are looked up by name, so they are mixed up if two accounts have one name.
  bool AreOwnGroups(const HostUser& user, const std::vector<uint32_t>& gids,
                    const GroupsOfUsers& local) {
    const std::string subject = absl::StrCat("user ", user.uid, " is left out, because ");
    const absl::StatusOr<HostUser> first = FindHostUser(user.name);
    if (first.ok() && first->uid != user.uid) {
      read_.gaps.push_back(absl::StrCat(subject, "its name ", QuotedName(user.name), " means uid ",
                                        first->uid,
                                        " on this host; rename that account, or use another host"));
      return false;
    }
    const auto account = local.find(user.uid);
    if (account == local.end() || named_uids_.contains(user.uid) ||
        std::ranges::includes(account->second, gids)) {
      return true;
    }
    read_.gaps.push_back(absl::StrCat(
        subject, "the local account ", QuotedName(user.name),
        " may have the groups of a namesake in the directory; if they are its own, add --users ",
        user.uid));
    return false;
  }

  Memberships read_;
  std::map<std::pair<uint32_t, std::string>, HostUser> users_;  // by uid and name
  std::set<uint32_t> named_uids_;
  std::set<std::string> failed_;
};

}  // namespace

absl::StatusOr<Memberships> LookUpMemberships(const std::vector<std::string>& selectors,
                                              const GroupsOfUsers& stored) {
  GroupsOfUsers local;
  if (!DirectoryServiceOfHost().empty()) {
    OPENEFS_ASSIGN_OR_RETURN(local, ReadLocalAccounts());
  }
  MembershipSearch search;
  if (selectors.empty()) search.AddListed();
  for (const std::string& selector : selectors) OPENEFS_RETURN_IF_ERROR(search.Select(selector));
  for (const auto& [uid, gids] : stored) (void)search.AddUid(uid);  // one who is gone is removed
  Memberships read = std::move(search).Finish(local);
  for (const uint32_t uid : read.unanswered) {
    if (stored.contains(uid)) read.users.try_emplace(uid, stored.at(uid));
  }
  return read;
}

std::optional<std::string> UnlistedDirectoryService(const GroupsOfUsers& listed) {
  std::string service = DirectoryServiceOfHost();
  if (service.empty()) return std::nullopt;
  const GroupsOfUsers local = ReadLocalAccounts().value_or(GroupsOfUsers());
  const bool has_only_local = std::ranges::all_of(listed, [&](const auto& user) {
    return user.first == 0 || local.contains(user.first) || IsSystemdUser(user.first);
  });
  return has_only_local ? std::optional(std::move(service)) : std::nullopt;
}

}  // namespace openefs::cli
