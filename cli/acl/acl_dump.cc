#include "cli/acl/acl_dump.h"

#include <sys/stat.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "cli/user_groups/name_service.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"

namespace openefs::cli {
namespace {

constexpr std::pair<uint32_t, char> kFlagLetters[] = {
    {S_ISUID, 's'}, {S_ISGID, 's'}, {S_ISVTX, 't'}};

// getfacl writes a backslash twice, and control characters and `separators` in octal.
std::string QuotedAsByGetfacl(absl::string_view text, absl::string_view separators) {
  std::string quoted;
  for (const char c : text) {
    if (absl::ascii_iscntrl(c) || separators.find(c) != separators.npos) {
      absl::StrAppendFormat(&quoted, "\\%03o", c);
    } else {
      quoted.append(c == '\\' ? 2 : 1, c);
    }
  }
  return quoted;
}

// Any other backslash stands for itself, as in DOMAIN\ann.
std::string UnquotedAsBySetfacl(absl::string_view text) {
  std::string plain;
  while (!text.empty()) {
    const bool is_octal = text.size() >= 4 && text[0] == '\\' &&
                          text.substr(1, 3).find_first_not_of("01234567") == text.npos;
    plain += is_octal ? static_cast<char>(std::stoi(std::string(text.substr(1, 3)), nullptr, 8))
                      : text[0];
    if (!absl::ConsumePrefix(&text, "\\\\")) text.remove_prefix(is_octal ? 4 : 1);
  }
  return plain;
}

absl::StatusOr<uint32_t> FindHostId(acl::Tag tag, const std::string& name) {
  if (tag == acl::Tag::kGroup) return FindHostGroup(name);
  OPENEFS_ASSIGN_OR_RETURN(const HostUser user, FindHostUser(name));
  return user.uid;
}

class DumpParser {
 public:
  DumpParser(AclNames& names, const std::function<void(DumpedFile)>& take)
      : names_(names), take_(take) {}

  absl::Status TakeLine(absl::string_view line) {
    if (absl::ConsumePrefix(&line, "# file: ")) {
      OPENEFS_RETURN_IF_ERROR(EndFile());
      file_ = DumpedFile{UnquotedAsBySetfacl(line)};
      if (!file_->path.empty() && !file_->path.contains('\0')) return absl::OkStatus();
      return absl::InvalidArgumentError("no file can have this name");
    }
    line = absl::StripAsciiWhitespace(line);
    if (line.empty()) return absl::OkStatus();
    if (line.front() == '#') return file_.has_value() ? TakeHeader(line) : absl::OkStatus();
    if (!file_.has_value())
      return absl::InvalidArgumentError("expected '# file: NAME', as getfacl prints it");
    OPENEFS_ASSIGN_OR_RETURN(const acl::ParsedEntry entry,
                             names_.ParseEntry(line.substr(0, line.find('#'))));
    if (!entry.rights.has_value() || entry.executes_if_any)
      return absl::InvalidArgumentError("the entry needs rights such as rw-");
    acl::Acl& list = entry.is_default ? file_->acls.defaults : file_->acls.access;
    if (list.emplace(entry.who, *entry.rights).second) return absl::OkStatus();
    return absl::InvalidArgumentError("the file has this entry twice");
  }

  absl::Status EndFile() {
    if (!file_.has_value()) return absl::OkStatus();
    absl::Status valid = acl::Validate(file_->acls.access);
    if (!file_->acls.defaults.empty()) valid.Update(acl::Validate(file_->acls.defaults));
    if (!valid.ok())
      return absl::InvalidArgumentError(absl::StrCat(file_->path, ": ", valid.message()));
    take_(*std::exchange(file_, std::nullopt));
    return valid;
  }

 private:
  absl::Status TakeHeader(absl::string_view line) {
    if (absl::ConsumePrefix(&line, "# owner: ")) {
      OPENEFS_ASSIGN_OR_RETURN(file_->uid, names_.IdOf(acl::Tag::kUser, std::string(line)));
    } else if (absl::ConsumePrefix(&line, "# group: ")) {
      OPENEFS_ASSIGN_OR_RETURN(file_->gid, names_.IdOf(acl::Tag::kGroup, std::string(line)));
    } else if (absl::ConsumePrefix(&line, "# flags: ")) {
      for (const auto& [bit, letter] : kFlagLetters) {
        if (absl::ConsumePrefix(&line, {&letter, 1})) {
          file_->special_bits |= bit;
        } else if (!absl::ConsumePrefix(&line, "-")) {
          return absl::InvalidArgumentError("expected flags such as -s-");
        }
      }
    }
    return absl::OkStatus();
  }

  AclNames& names_;
  const std::function<void(DumpedFile)>& take_;
  std::optional<DumpedFile> file_;
};

}  // namespace

std::string AclNames::NameOf(const acl::Principal& who) {
  if (numeric_) return acl::NumberOf(who);
  const auto [known, is_new] = names_.try_emplace(who);
  if (is_new) {
    const std::string name =
        who.IsGroup() ? NameOfHostGroup(who.id) : FindHostUser(who.id).value_or(HostUser()).name;
    known->second = name.empty() ? acl::NumberOf(who) : QuotedAsByGetfacl(name, " :,#");
  }
  return known->second;
}

absl::StatusOr<uint32_t> AclNames::IdOf(acl::Tag tag, const std::string& name) {
  uint32_t id = 0;
  if (std::ranges::all_of(name, absl::ascii_isdigit)) {
    if (absl::SimpleAtoi(name, &id) && id <= acl::kMaxId) return id;
    return absl::InvalidArgumentError(absl::StrCat("the id ", name, " is too large"));
  }
  if (const auto known = ids_.find({tag, name}); known != ids_.end()) return known->second;
  const std::string plain = UnquotedAsBySetfacl(name);
  const absl::StatusOr<uint32_t> found = FindHostId(tag, plain);
  if (found.ok()) return ids_[{tag, name}] = *found;
  return absl::InvalidArgumentError(absl::StrCat(tag == acl::Tag::kGroup ? "group '" : "user '",
                                                 plain,
                                                 "' on this host: ", found.status().message()));
}

absl::StatusOr<acl::ParsedEntry> AclNames::ParseEntry(absl::string_view text) {
  return acl::ParseEntry(text, std::bind_front(&AclNames::IdOf, this));
}

std::string DumpText(const DumpedFile& file, AclNames& names) {
  std::string text = absl::StrCat("# file: ", QuotedAsByGetfacl(file.path, ""), "\n");
  if (file.uid)
    absl::StrAppend(&text, "# owner: ", names.NameOf({acl::Tag::kUser, *file.uid}), "\n");
  if (file.gid)
    absl::StrAppend(&text, "# group: ", names.NameOf({acl::Tag::kGroup, *file.gid}), "\n");
  if (file.special_bits != 0) {
    text += "# flags: ";
    for (const auto& [bit, letter] : kFlagLetters)
      text += (file.special_bits & bit) != 0 ? letter : '-';
    text += '\n';
  }
  for (const std::string& line :
       acl::EntryLines(file.acls, std::bind_front(&AclNames::NameOf, &names)))
    absl::StrAppend(&text, line, "\n");
  return text + "\n";
}

absl::Status ParseDump(absl::string_view text, AclNames& names,
                       const std::function<void(DumpedFile)>& take) {
  DumpParser parser(names, take);
  uint64_t number = 0;
  absl::Status status;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    status = parser.TakeLine(absl::StripSuffix(line, "\r"));
    if (!status.ok()) break;
  }
  if (status.ok()) status = parser.EndFile();
  if (status.ok()) return status;
  return absl::InvalidArgumentError(absl::StrCat("line ", number, ": ", status.message()));
}

}  // namespace openefs::cli
