#include "cli/user_groups/memberships.h"

#include <algorithm>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "common/user_groups.h"

namespace openefs::cli {
namespace {

using EntryFields = std::vector<absl::string_view>;

constexpr char kPasswdForm[] = "name:password:uid:gid:comment:home:shell";
constexpr char kGroupForm[] = "name:password:gid:members";

std::string QuotedField(absl::string_view text) {
  constexpr size_t kShownBytes = 64;
  return "'" + ToValidUtf8({text.data(), text.size()}, kShownBytes) + "'";
}

absl::StatusOr<uint32_t> ParseNumericId(absl::string_view text, const char* what) {
  uint32_t id = 0;
  if (absl::SimpleAtoi(text, &id)) return id;
  return absl::InvalidArgumentError(absl::StrCat(QuotedField(text), " is not a numeric ", what));
}

absl::Status ForEachEntryOf(const NamedText& file, absl::string_view form,
                            std::vector<std::string>& commented_out,
                            absl::FunctionRef<absl::Status(const EntryFields&)> take) {
  const size_t field_count = std::ranges::count(form, ':') + 1;
  size_t number = 0;
  bool has_entries = false;
  for (absl::string_view line : absl::StrSplit(file.text, '\n')) {
    ++number;
    line = absl::StripAsciiWhitespace(line);
    const EntryFields fields = absl::StrSplit(line, ':');
    const bool is_entry = fields.size() == field_count && ParseNumericId(fields[2], "id").ok();
    if (is_entry && line[0] == '#')
      commented_out.push_back(absl::StrCat(file.name, ", line ", number));
    if (line.empty() || line[0] == '#') continue;
    // Such a line without an id tells the C library to ask NIS.
    if (!is_entry && (line[0] == '+' || line[0] == '-')) continue;
    has_entries = true;
    const absl::Status taken = fields.size() == field_count && !fields[0].empty()
                                   ? take(fields)
                                   : absl::InvalidArgumentError(absl::StrCat("expected ", form));
    if (taken.ok()) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(file.name, ", line ", number, ": ", taken.message()));
  }
  return has_entries ? absl::OkStatus() : absl::InvalidArgumentError(file.name + " has no entries");
}

// Holds views of the texts that it is given.
class MembershipReader {
 public:
  // As for the C library, the first entry of a name counts. Names with one uid share their groups.
  absl::Status TakeUser(const EntryFields& fields) {
    OPENEFS_ASSIGN_OR_RETURN(const uint32_t uid, ParseNumericId(fields[2], "uid"));
    OPENEFS_ASSIGN_OR_RETURN(const uint32_t gid, ParseNumericId(fields[3], "gid"));
    const auto [user, is_new] =
        by_name_.try_emplace(fields[0], uid == 0 ? nullptr : &read_.users[uid]);
    return is_new ? Join(fields[0], user->second, gid) : absl::OkStatus();
  }

  absl::Status TakeGroup(const EntryFields& fields) {
    OPENEFS_ASSIGN_OR_RETURN(const uint32_t gid, ParseNumericId(fields[2], "gid"));
    for (absl::string_view name : absl::StrSplit(fields[3], ',', absl::SkipWhitespace())) {
      name = absl::StripAsciiWhitespace(name);
      if (const auto user = by_name_.find(name); user != by_name_.end()) {
        OPENEFS_RETURN_IF_ERROR(Join(name, user->second, gid));
      } else if (++groups_of_unknown_[name] == kMaxGroups) {  // its primary group is one more
        read_.unknown_names.emplace_back(name);
      }
    }
    return absl::OkStatus();
  }

  Memberships Finish() && { return std::move(read_); }

 private:
  absl::Status Join(absl::string_view name, std::vector<uint32_t>* gids, uint32_t gid) {
    if (gids == nullptr) return absl::OkStatus();
    const auto place = std::ranges::lower_bound(*gids, gid);
    if (place != gids->end() && *place == gid) return absl::OkStatus();
    gids->insert(place, gid);
    if (gids->size() <= kMaxGroups) return absl::OkStatus();
    const bool enters_table = gids->size() == kMaxGroups + 1;
    table_users_ += enters_table ? 1 : 0;
    table_memberships_ += enters_table ? gids->size() : 1;
    if (gids->size() > kMaxUserGroups) {
      return absl::InvalidArgumentError(
          absl::StrCat("user ", QuotedField(name), " is in more than ", kMaxUserGroups, " groups"));
    }
    if (table_users_ <= kMaxTableUsers && table_memberships_ <= kMaxTableMemberships)
      return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat("the table is full: at most ", kMaxTableUsers, " users may be in more than ",
                     kMaxGroups, " groups, with ", kMaxTableMemberships, " memberships together"));
  }

  Memberships read_;
  absl::flat_hash_map<absl::string_view, std::vector<uint32_t>*> by_name_;  // null: root
  absl::flat_hash_map<absl::string_view, uint32_t> groups_of_unknown_;
  uint64_t table_users_ = 0;
  uint64_t table_memberships_ = 0;
};

}  // namespace

absl::StatusOr<Memberships> ParseMemberships(const NamedText& passwd, const NamedText& group) {
  MembershipReader reader;
  std::vector<std::string> commented_out;
  OPENEFS_RETURN_IF_ERROR(
      ForEachEntryOf(passwd, kPasswdForm, commented_out,
                     [&](const EntryFields& fields) { return reader.TakeUser(fields); }));
  OPENEFS_RETURN_IF_ERROR(
      ForEachEntryOf(group, kGroupForm, commented_out,
                     [&](const EntryFields& fields) { return reader.TakeGroup(fields); }));
  Memberships read = std::move(reader).Finish();
  read.commented_out = std::move(commented_out);
  return read;
}

}  // namespace openefs::cli
