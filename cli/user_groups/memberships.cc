#include "cli/user_groups/memberships.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/text.h"
#include "common/user_groups.h"
#include "control/health/status/phrases.h"

namespace openefs::cli {

std::string QuotedName(const std::string& text) {
  constexpr size_t kShownBytes = 64;
  return "'" + ToValidUtf8(text, kShownBytes) + "'";
}

void Normalize(GroupsOfUsers& users) {
  users.erase(0);
  for (auto& [uid, gids] : users) {
    std::ranges::sort(gids);
    gids.erase(std::unique(gids.begin(), gids.end()), gids.end());
  }
}

GroupsOfUsers TableOf(const GroupsOfUsers& stored, Memberships& read) {
  GroupsOfUsers table;
  uint64_t memberships = 0;
  uint64_t left_out = 0;
  uint32_t example = 0;
  // New users must not push out those who are there.
  for (const bool is_stored : {true, false}) {
    for (const auto& [uid, all] : read.users) {
      const bool needs_table = all.size() > kMaxGroups || read.unanswered.contains(uid);
      if (!needs_table || stored.contains(uid) != is_stored) continue;
      std::vector<uint32_t> gids = all;
      std::erase(gids, 0);
      if (gids.size() > kMaxUserGroups) {
        read.gaps.push_back(absl::StrCat("user ", uid, " is in ", gids.size(),
                                         " groups, and gets only the ", kMaxUserGroups,
                                         " with the lowest gids"));
        gids.resize(kMaxUserGroups);
      }
      if (table.size() < kMaxTableUsers && memberships + gids.size() <= kMaxTableMemberships) {
        memberships += gids.size();
        table[uid] = std::move(gids);
      } else if (left_out++ == 0) {
        example = uid;
      }
    }
  }
  if (left_out == 0) return table;
  read.gaps.push_back(absl::StrCat("the table is full, and lacks ",
                                   control::Counted(left_out, "user"), ", such as ", example,
                                   ": it holds ", kMaxTableUsers, " users with ",
                                   kMaxTableMemberships, " memberships together"));
  return table;
}

}  // namespace openefs::cli
