// `openefs user-groups set`: uploads the groups of users who are in more than NFS requests carry.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/value_to.hpp>
#include <iterator>
#include <memory>

#include "absl/strings/str_cat.h"
#include "cli/connection/efs_command.h"
#include "cli/input/command.h"
#include "cli/output/notice.h"
#include "cli/output/safe_printf.h"
#include "cli/user_groups/memberships.h"
#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/return_if_error.h"
#include "common/text_file.h"
#include "common/user_groups.h"
#include "control/status/phrases.h"

namespace openefs::cli {
namespace {

// Room for the largest table with names of 50 bytes.
constexpr size_t kMaxGetentBytes = size_t{256} << 20;
// In a smaller table, one or two users who leave would stop every later upload.
constexpr size_t kMinGuardedUsers = 5;

struct SetUserGroupsOptions : EfsOptions {
  std::string passwd;
  std::string group;
  bool force = false;
};

struct UserChange {
  uint32_t uid = 0;
  std::vector<uint32_t> gids;  // empty: the user is removed
  int64_t growth = 0;          // in memberships
};

absl::StatusOr<NamedText> ReadGetentOutput(const char* flag, const std::string& path) {
  const std::string name = absl::StrCat(flag, " ", path);
  absl::StatusOr<std::string> text = ReadSmallFile(path, kMaxGetentBytes);
  if (text.ok()) text = DecodeText(*text);
  if (text.ok()) return NamedText{name, *std::move(text)};
  const bool is_closed_pipe = absl::IsNotFound(text.status()) && path.starts_with("/dev/fd/");
  return absl::InvalidArgumentError(
      absl::StrCat(flag, ": ", text.status().message(),
                   is_closed_pipe ? "; sudo closes what <(...) opens, so use a root shell" : ""));
}

absl::StatusOr<GroupsOfUsers> ReadUploadedGroups(EfsCalls& calls) {
  OPENEFS_ASSIGN_OR_RETURN(const auto users, calls.List("DescribeUserGroups", "Users", {}));
  GroupsOfUsers stored;
  for (const boost::json::value& user : users) {
    stored[user.at("Uid").to_number<uint32_t>()] =
        boost::json::value_to<std::vector<uint32_t>>(user.at("Gids"));
  }
  return stored;
}

// A directory service that fails may answer in part, and `getent` then still succeeds.
absl::Status RefuseLargeLoss(const GroupsOfUsers& stored, const GroupsOfUsers& users) {
  if (stored.size() < kMinGuardedUsers) return absl::OkStatus();
  size_t total = 0;
  size_t kept = 0;
  for (const auto& [uid, gids] : stored) {
    total += gids.size();
    const auto user = users.find(uid);
    if (user == users.end()) continue;
    kept += std::ranges::count_if(
        gids, [&](uint32_t gid) { return std::ranges::binary_search(user->second, gid); });
  }
  if (2 * kept >= total) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("this would remove ", total - kept, " of ", total,
                   " memberships, so the lists may be incomplete. If they are right, add --force"));
}

GroupsOfUsers UsersOfTable(GroupsOfUsers users) {
  std::erase_if(users, [](const auto& user) { return user.second.size() <= kMaxGroups; });
  for (auto& [uid, gids] : users) std::erase(gids, 0);
  return users;
}

// Removals come first and new users last, so that the table stays within its limits on the way.
std::vector<UserChange> ChangesOfUsers(const GroupsOfUsers& stored, const GroupsOfUsers& table) {
  std::vector<UserChange> changes;
  for (const auto& [uid, gids] : stored) {
    if (!table.contains(uid)) changes.push_back({uid, {}, INT64_MIN});
  }
  for (const auto& [uid, gids] : table) {
    const auto old = stored.find(uid);
    if (old == stored.end()) {
      changes.push_back({uid, gids, INT64_MAX});
    } else if (old->second != gids) {
      changes.push_back({uid, gids, std::ssize(gids) - std::ssize(old->second)});
    }
  }
  std::ranges::stable_sort(changes, {}, &UserChange::growth);
  return changes;
}

absl::Status SendUserChanges(EfsCalls& calls, const std::vector<UserChange>& changes) {
  for (size_t sent = 0;;) {
    const size_t end = std::min<size_t>(sent + kMaxUsersPerUpdate, changes.size());
    boost::json::object request = {{"EndsUpload", end == changes.size()}};
    boost::json::array& users = request["Users"].emplace_array();
    for (size_t i = sent; i < end; ++i) {
      const std::vector<uint32_t>& gids = changes[i].gids;
      users.push_back(
          {{"Uid", changes[i].uid}, {"Gids", boost::json::array(gids.begin(), gids.end())}});
    }
    const absl::Status status = calls.Call("UpdateUserGroups", request).status();
    if (end == changes.size() && status.ok()) return status;
    if (sent == 0) OPENEFS_RETURN_IF_ERROR(status);
    if (!status.ok()) {
      return {status.code(), absl::StrCat(status.message(), " (", sent, " of ", changes.size(),
                                          " users were changed; repeat the command)")};
    }
    sent = end;
  }
}

absl::Status RunUserGroupsSet(EfsCalls& calls, const SetUserGroupsOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const NamedText passwd, ReadGetentOutput("--passwd", options.passwd));
  OPENEFS_ASSIGN_OR_RETURN(const NamedText group, ReadGetentOutput("--group", options.group));
  OPENEFS_ASSIGN_OR_RETURN(const Memberships read, ParseMemberships(passwd, group));
  if (!read.unknown_names.empty()) {
    PrintNotice(absl::StrCat("warning: --passwd lacks ",
                             control::Counted(read.unknown_names.size(), "user"),
                             " with many groups, such as ", read.unknown_names.front(),
                             ". Does the directory service list all users?"));
  }
  if (!read.commented_out.empty()) {
    PrintNotice(absl::StrCat("warning: ", read.commented_out.front(),
                             ": an entry that begins with # is a comment, and does not count"));
  }
  OPENEFS_ASSIGN_OR_RETURN(const GroupsOfUsers stored, ReadUploadedGroups(calls));
  if (!options.force) OPENEFS_RETURN_IF_ERROR(RefuseLargeLoss(stored, read.users));
  const GroupsOfUsers table = UsersOfTable(read.users);
  const std::vector<UserChange> changes = ChangesOfUsers(stored, table);
  OPENEFS_RETURN_IF_ERROR(SendUserChanges(calls, changes));
  const int64_t removed = std::ranges::count(changes, INT64_MIN, &UserChange::growth);
  const int64_t added = std::ranges::count(changes, INT64_MAX, &UserChange::growth);
  const int64_t changed = std::ssize(changes) - added - removed;
  if (options.json) {
    PrintJson({{"NumberOfUsers", table.size()},
               {"Added", added},
               {"Changed", changed},
               {"Removed", removed}});
  } else {
    SafePrintf("%s\n", absl::StrCat(control::Counted(table.size(), "user"), " in more than ",
                                    kMaxGroups, " groups: ", added, " added, ", changed,
                                    " changed, ", removed, " removed"));
  }
  return absl::OkStatus();
}

}  // namespace

void AddUserGroupsSetCommand(CLI::App& user_groups, int* exit_code) {
  auto options = std::make_shared<SetUserGroupsOptions>();
  CLI::App* command = user_groups.add_subcommand(
      "set", "Upload all users and groups; `fs update --user-groups on` puts them to use");
  command->add_option("--passwd", options->passwd, "File with the output of `getent passwd`")
      ->required();
  command->add_option("--group", options->group, "File with the output of `getent group`")
      ->required();
  command->add_flag("--force", options->force, "Also if over half of the memberships are removed");
  AddEfsOptions(*command, options.get());
  AddAccountOption(*command, options.get());
  command->callback([options, exit_code] {
    *exit_code =
        RunEfsCommand(*options, [&](EfsCalls& calls) { return RunUserGroupsSet(calls, *options); });
  });
}

}  // namespace openefs::cli
