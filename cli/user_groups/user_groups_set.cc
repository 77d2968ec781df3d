// `openefs user-groups set`: uploads the groups of users who are in more than NFS requests carry.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/value_from.hpp>
#include <boost/json/value_to.hpp>
#include <iterator>
#include <memory>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/notice.h"
#include "cli/output/safe_printf.h"
#include "cli/user_groups/getent_lists.h"
#include "cli/user_groups/host_memberships.h"
#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/return_if_error.h"
#include "common/text_file.h"
#include "common/user_groups.h"
#include "control/health/status/phrases.h"

namespace openefs::cli {
namespace {

// Room for the largest table with names of 50 bytes.
constexpr size_t kMaxGetentBytes = size_t{256} << 20;
// In a smaller table, one or two users who leave would stop every later upload.
constexpr size_t kMinGuardedUsers = 5;
// Of each kind. A directory service that is down gives one for every user.
constexpr size_t kMostPrintedRemarks = 10;

struct SetUserGroupsOptions : EfsOptions {
  std::vector<std::string> users;
  std::string users_from;
  std::string passwd;
  std::string group;
  bool force = false;
};

struct UserChange {
  uint32_t uid = 0;
  std::vector<uint32_t> gids;  // empty: the user is removed
  int64_t growth = 0;          // in memberships
};

absl::StatusOr<NamedText> ReadListOfUsers(const char* flag, const std::string& path) {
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

// A directory service that fails may answer in part, and `getent` then still succeeds. One user's
// many groups must not be enough to stop an upload, so users also count alike.
absl::Status RefuseLargeLoss(const GroupsOfUsers& stored, const GroupsOfUsers& users) {
  if (stored.size() < kMinGuardedUsers) return absl::OkStatus();
  size_t total = 0;
  size_t kept = 0;
  double kept_users = 0;
  for (const auto& [uid, gids] : stored) {
    total += gids.size();
    const auto user = users.find(uid);
    if (user == users.end()) continue;
    const size_t count = std::ranges::count_if(
        gids, [&](uint32_t gid) { return std::ranges::binary_search(user->second, gid); });
    kept += count;
    kept_users += static_cast<double>(count) / static_cast<double>(gids.size());
  }
  if (2 * kept >= total || 2 * kept_users >= static_cast<double>(stored.size()))
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("this would remove ", total - kept, " of ", total,
                   " memberships, so the lists may be incomplete. If they are right, add --force"));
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

absl::Status SendUserChanges(EfsCalls& calls, const std::vector<UserChange>& changes,
                             bool ends_upload) {
  for (size_t sent = 0;;) {
    const size_t end = std::min<size_t>(sent + kMaxUsersPerUpdate, changes.size());
    boost::json::object request = {{"EndsUpload", ends_upload && end == changes.size()}};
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

absl::StatusOr<Memberships> ReadFromLists(const SetUserGroupsOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const NamedText passwd, ReadListOfUsers("--passwd", options.passwd));
  OPENEFS_ASSIGN_OR_RETURN(const NamedText group, ReadListOfUsers("--group", options.group));
  OPENEFS_ASSIGN_OR_RETURN(Memberships read, ParseMemberships(passwd, group));
  if (const std::optional<std::string> service = UnlistedDirectoryService(read.users)) {
    read.warnings.push_back(absl::StrCat("--passwd has no user of this host's directory service (",
                                         *service, "); --users needs no list of them"));
  }
  return read;
}

absl::StatusOr<Memberships> ReadFromHost(const SetUserGroupsOptions& options,
                                         const GroupsOfUsers& stored) {
  std::vector<std::string> selectors = options.users;
  if (!options.users_from.empty()) {
    OPENEFS_ASSIGN_OR_RETURN(const NamedText file,
                             ReadListOfUsers("--users-from", options.users_from));
    for (absl::string_view line : absl::StrSplit(file.text, '\n', absl::SkipWhitespace())) {
      line = absl::StripAsciiWhitespace(line);
      if (line[0] == '#') continue;
      if (line.size() > control::kMaxOwnerNameBytes) {
        return absl::InvalidArgumentError(absl::StrCat(file.name, " has a line of ", line.size(),
                                                       " bytes: give one user or group per line"));
      }
      selectors.emplace_back(line);
    }
    if (selectors.size() == options.users.size()) {
      return absl::InvalidArgumentError(file.name + " has no entries");
    }
  }
  return LookUpMemberships(selectors, stored);
}

void PrintRemarks(const char* kind, const std::vector<std::string>& remarks) {
  const size_t shown = std::min(remarks.size(), kMostPrintedRemarks);
  for (size_t i = 0; i < shown; ++i) PrintNotice(absl::StrCat(kind, ": ", remarks[i]));
  if (shown == remarks.size()) return;
  PrintNotice(absl::StrCat(kind, ": and ", remarks.size() - shown, " more"));
}

void PrintUpload(bool json, size_t users, const std::vector<UserChange>& changes,
                 const std::vector<std::string>& gaps) {
  const int64_t removed = std::ranges::count(changes, INT64_MIN, &UserChange::growth);
  const int64_t added = std::ranges::count(changes, INT64_MAX, &UserChange::growth);
  const int64_t changed = std::ssize(changes) - added - removed;
  if (!json) {
    SafePrintf("%s\n", absl::StrCat(control::Counted(users, "user"), " in more than ", kMaxGroups,
                                    " groups: ", added, " added, ", changed, " changed, ", removed,
                                    " removed"));
    return;
  }
  boost::json::object upload = {
      {"NumberOfUsers", users}, {"Added", added}, {"Changed", changed}, {"Removed", removed}};
  if (!gaps.empty()) upload["Gaps"] = boost::json::value_from(gaps);
  PrintJson(upload);
}

absl::Status RunUserGroupsSet(EfsCalls& calls, const SetUserGroupsOptions& options,
                              bool has_lists) {
  OPENEFS_ASSIGN_OR_RETURN(const GroupsOfUsers stored, ReadUploadedGroups(calls));
  OPENEFS_ASSIGN_OR_RETURN(Memberships read,
                           has_lists ? ReadFromLists(options) : ReadFromHost(options, stored));
  const GroupsOfUsers table = TableOf(stored, read);
  if (has_lists && table.empty() && stored.empty() && !options.force) {
    read.gaps.push_back(absl::StrCat(
        "the lists have no user in more than ", kMaxGroups, " groups. `getent` may leave out a ",
        "directory's users or members; without --passwd and --group, each user is looked up"));
  }
  PrintRemarks("warning", read.warnings);
  PrintRemarks("incomplete", read.gaps);
  if (!options.force) OPENEFS_RETURN_IF_ERROR(RefuseLargeLoss(stored, read.users));
  const std::vector<UserChange> changes = ChangesOfUsers(stored, table);
  // Status says when the last upload is long ago. One that kept a user unchecked does not count.
  const bool is_current =
      std::ranges::none_of(read.unanswered, [&](uint32_t uid) { return stored.contains(uid); });
  OPENEFS_RETURN_IF_ERROR(SendUserChanges(calls, changes, is_current));
  OPENEFS_ASSIGN_OR_RETURN(const bool has_new_names,
                           control::AddOwnerNames(calls.records(), calls.account(), read.names));
  if (has_new_names && !options.json) {
    SafePrintf("uploaded the names of %s and %s\n",
               control::Counted(read.names.users.size(), "user"),
               control::Counted(read.names.groups.size(), "group"));
  }
  PrintUpload(options.json, table.size(), changes, read.gaps);
  if (read.gaps.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError("the upload is incomplete; all else in it is in force");
}

}  // namespace

void AddUserGroupsSetCommand(CLI::App& user_groups, int* exit_code) {
  auto options = std::make_shared<SetUserGroupsOptions>();
  CLI::App* command = user_groups.add_subcommand(
      "set",
      "Upload the names and groups of this host's users. The groups count after `fs update "
      "--user-groups on`");
  CLI::Option* users =
      command
          ->add_option(
              "--users", options->users,
              "Whom to look up beside the table's users: names, uids, FIRST-LAST or @GROUP")
          ->delimiter(',');
  CLI::Option* users_from =
      command->add_option("--users-from", options->users_from, "File with one of those per line");
  CLI::Option* passwd = command->add_option("--passwd", options->passwd,
                                            "Look nobody up: file in the form of `getent passwd`");
  CLI::Option* group =
      command->add_option("--group", options->group, "File in the form of `getent group`");
  passwd->needs(group)->excludes(users)->excludes(users_from);
  group->needs(passwd);
  command->add_flag("--force", options->force,
                    "Also if over half of the memberships are removed, or the lists give none");
  AddEfsOptions(*command, options.get());
  AddAccountOption(*command, options.get());
  command->callback([options, passwd, exit_code] {
    *exit_code = RunEfsCommand(*options, [&](EfsCalls& calls) {
      return RunUserGroupsSet(calls, *options, passwd->count() > 0);
    });
  });
}

}  // namespace openefs::cli
