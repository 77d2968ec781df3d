#include "cli/user_groups/getent_lists.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/limits.h"
#include "common/return_if_error.h"
#include "control/health/status/phrases.h"

namespace openefs::cli {
namespace {

using EntryFields = std::vector<absl::string_view>;
// Of /etc/passwd. What follows them stays in one piece, however many colons it has.
constexpr int kMostEntryFields = 7;

absl::StatusOr<uint32_t> ParseNumericId(absl::string_view text, const char* what) {
  uint32_t id = 0;
  if (absl::SimpleAtoi(text, &id)) return id;
  return absl::InvalidArgumentError(
      absl::StrCat(QuotedName(std::string(text)), " is not a numeric ", what));
}

bool HasId(const EntryFields& fields) {
  return fields.size() >= 3 && ParseNumericId(fields[2], "id").ok();
}

// Such a line tells the C library to ask NIS. For a real name that begins with + or -, `getent`
// leaves the ids out too, so a group with members is none.
bool IsNisLine(const EntryFields& fields) {
  const bool has_members = fields.size() == 4 && !fields[3].empty();
  const bool has_sign = absl::StartsWith(fields[0], "+") || absl::StartsWith(fields[0], "-");
  return has_sign && !HasId(fields) && !has_members;
}

absl::Status ForEachEntryOf(const NamedText& file, Memberships& read,
                            absl::FunctionRef<absl::Status(const EntryFields&)> take) {
  size_t number = 0;
  size_t taken = 0;
  bool has_commented_entry = false;
  std::vector<std::string> faults;
  for (absl::string_view line : absl::StrSplit(file.text, '\n')) {
    const auto place = [&, here = ++number] { return absl::StrCat(file.name, ", line ", here); };
    line = absl::StripAsciiWhitespace(line);
    const EntryFields fields = absl::StrSplit(line, absl::MaxSplits(':', kMostEntryFields));
    if (line.empty() || IsNisLine(fields)) continue;
    if (line[0] == '#') {
      if (!HasId(fields) || std::exchange(has_commented_entry, true)) continue;
      read.warnings.push_back(place() +
                              ": an entry that begins with # is a comment, and does not count");
    } else if (const absl::Status status = take(fields); status.ok()) {
      ++taken;
    } else {
      faults.push_back(absl::StrCat(place(), ": ", status.message()));
    }
  }
  if (faults.size() > taken) return absl::InvalidArgumentError(faults.front());
  if (taken == 0) return absl::InvalidArgumentError(file.name + " has no entries");
  for (const std::string& fault : faults) read.gaps.push_back(fault + "; the line does not count");
  return absl::OkStatus();
}

// Holds views of the texts that it is given.
class MembershipReader {
 public:
  explicit MembershipReader(Memberships* read) : read_(*read) {}

  // Before glibc 2.23, `getent` printed the colons of a comment. Names with one uid share their
  // groups.
  absl::Status TakeUser(const EntryFields& fields) {
    std::optional<uint32_t>& known = names_[fields[0]].uids.emplace_back();
    if (fields.size() < 7) {
      return absl::InvalidArgumentError("expected name:password:uid:gid:comment:home:shell");
    }
    OPENEFS_ASSIGN_OR_RETURN(const uint32_t uid, ParseNumericId(fields[2], "uid"));
    OPENEFS_ASSIGN_OR_RETURN(const uint32_t gid, ParseNumericId(fields[3], "gid"));
    known = uid;
    read_.users[uid].push_back(gid);
    read_.names.users.try_emplace(uid, fields[0]);
    return absl::OkStatus();
  }

  // The `getent` of musl ends a group without members after its gid.
  absl::Status TakeGroup(const EntryFields& fields) {
    if (fields.size() < 3 || fields.size() > 4) {
      return absl::InvalidArgumentError("expected name:password:gid:members");
    }
    OPENEFS_ASSIGN_OR_RETURN(const uint32_t gid, ParseNumericId(fields[2], "gid"));
    read_.names.groups.try_emplace(gid, fields[0]);
    if (fields.size() == 3) return absl::OkStatus();
    for (absl::string_view name : absl::StrSplit(fields[3], ',', absl::SkipWhitespace())) {
      names_[absl::StripAsciiWhitespace(name)].gids.push_back(gid);
    }
    return absl::OkStatus();
  }

  // Groups list their members by name, so a name with several uids does not say whose they are.
  void Finish() {
    NoteOtherSpellings();
    std::vector<absl::string_view> unknown;
    std::vector<std::string> shared;
    for (auto& [name, entry] : names_) {
      std::ranges::sort(entry.uids);
      entry.uids.erase(std::unique(entry.uids.begin(), entry.uids.end()), entry.uids.end());
      const bool has_many_groups = entry.gids.size() >= kMaxGroups;  // the primary one is one more
      if (entry.uids.size() == 1 && entry.uids[0].has_value()) {
        std::vector<uint32_t>& gids = read_.users[*entry.uids[0]];
        gids.insert(gids.end(), entry.gids.begin(), entry.gids.end());
      } else if (has_many_groups && entry.uids.empty()) {
        unknown.push_back(name);
      } else if (has_many_groups && entry.uids.size() > 1) {
        shared.push_back(SharedNameText(name, entry));
      }
    }
    Normalize(read_.users);
    std::ranges::sort(shared);
    read_.gaps.insert(read_.gaps.end(), shared.begin(), shared.end());
    if (unknown.empty()) return;
    read_.warnings.push_back(absl::StrCat(
        "--passwd lacks ", control::Counted(unknown.size(), "user"), " with many groups, such as ",
        std::ranges::min(unknown), ". Does the directory service list all users?"));
  }

 private:
  struct Named {
    std::vector<std::optional<uint32_t>> uids;  // unset: of a malformed line
    std::vector<uint32_t> gids;
  };

  // Active Directory ignores case, and the C library does not. Other unknown members are usual.
  void NoteOtherSpellings() {
    std::map<std::string, absl::string_view> strangers;  // by the name in lower case
    for (const auto& [name, entry] : names_) {
      if (entry.uids.empty()) strangers[absl::AsciiStrToLower(name)] = name;
    }
    for (const auto& [name, entry] : names_) {
      const auto stranger = strangers.find(absl::AsciiStrToLower(name));
      if (entry.uids.empty() || stranger == strangers.end()) continue;
      read_.warnings.push_back(
          absl::StrCat("the member ", QuotedName(std::string(stranger->second)),
                       " does not count as user ", QuotedName(std::string(name))));
    }
  }

  static std::string SharedNameText(absl::string_view name, const Named& entry) {
    const auto append = [](std::string* text, const std::optional<uint32_t>& uid) {
      text->append(uid.has_value() ? absl::StrCat(*uid) : "one of a malformed line");
    };
    return absl::StrCat("the name ", QuotedName(std::string(name)), " has several uids (",
                        absl::StrJoin(entry.uids, ", ", append),
                        "), so none of them gets its groups; keep only one in --passwd");
  }

  Memberships& read_;
  absl::flat_hash_map<absl::string_view, Named> names_;
};

}  // namespace

absl::StatusOr<Memberships> ParseMemberships(const NamedText& passwd, const NamedText& group) {
  Memberships read;
  MembershipReader reader(&read);
  OPENEFS_RETURN_IF_ERROR(ForEachEntryOf(
      passwd, read, [&](const EntryFields& fields) { return reader.TakeUser(fields); }));
  OPENEFS_RETURN_IF_ERROR(ForEachEntryOf(
      group, read, [&](const EntryFields& fields) { return reader.TakeGroup(fields); }));
  reader.Finish();
  return read;
}

}  // namespace openefs::cli
