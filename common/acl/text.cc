#include "common/acl/text.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"

namespace openefs::acl {
namespace {

// By Tag.
constexpr const char* kTagWords[] = {"user", "user", "group", "group", "mask", "other"};

void AddEntryTexts(const Acl& acl, const char* prefix, const NameOfId& name_of, bool comments,
                   std::vector<std::string>* texts) {
  const Acl effective = Effective(acl);
  for (const auto& [who, rights] : acl) {
    std::string& text = texts->emplace_back(
        absl::StrCat(prefix, kTagWords[std::to_underlying(who.tag)], ":",
                     who.IsNamed() ? name_of(who) : "", ":", RightsText(rights)));
    if (comments && who.IsMasked() && effective.at(who) != rights)
      absl::StrAppend(&text, "\t#effective:", RightsText(effective.at(who)));
  }
}

std::vector<std::string> EntryTexts(const Acls& acls, const NameOfId& name_of, bool comments) {
  std::vector<std::string> texts;
  AddEntryTexts(acls.access, "", name_of, comments, &texts);
  AddEntryTexts(acls.defaults, "default:", name_of, comments, &texts);
  return texts;
}

bool IsWordOrInitial(absl::string_view text, absl::string_view word) {
  return text == word || text == word.substr(0, 1);
}

// False: they are none.
bool ParseRights(absl::string_view text, ParsedEntry* entry) {
  if (text.size() == 1 && text[0] >= '0' && text[0] <= '7') {
    entry->rights = text[0] - '0';
    return true;
  }
  const auto has = [&](char letter) { return text.find(letter) != text.npos; };
  entry->rights = (has('r') ? kRead : 0) | (has('w') ? kWrite : 0) | (has('x') ? kExecute : 0);
  entry->executes_if_any = has('X');
  return text.find_first_not_of("rwxX-") == text.npos;
}

}  // namespace

std::string RightsText(Rights rights) {
  return {(rights & kRead) != 0 ? 'r' : '-', (rights & kWrite) != 0 ? 'w' : '-',
          (rights & kExecute) != 0 ? 'x' : '-'};
}

std::string NumberOf(const Principal& who) { return std::to_string(who.id); }

std::vector<std::string> EntryLines(const Acls& acls, const NameOfId& name_of) {
  return EntryTexts(acls, name_of, /*comments=*/true);
}

std::string ShortText(const Acls& acls) {
  return absl::StrJoin(EntryTexts(acls, NumberOf, /*comments=*/false), ",");
}

absl::StatusOr<ParsedEntry> ParseEntry(absl::string_view text, const IdOfName& id_of) {
  const auto invalid = [&] {
    return absl::InvalidArgumentError(
        absl::StrCat("'", text, "' is not an ACL entry such as group:3001:rw-"));
  };
  std::vector<absl::string_view> fields = absl::StrSplit(text, ':');
  for (absl::string_view& field : fields) field = absl::StripAsciiWhitespace(field);
  ParsedEntry entry;
  entry.is_default = fields.size() > 1 && IsWordOrInitial(fields[0], "default");
  if (entry.is_default) fields.erase(fields.begin());
  const auto word = std::ranges::find_if(
      kTagWords, [&](const char* each) { return IsWordOrInitial(fields[0], each); });
  if (word == std::end(kTagWords) || fields.size() > 3) return invalid();
  entry.who.tag = static_cast<Tag>(word - kTagWords);
  const bool takes_name = entry.who == kOwner || entry.who == kOwningGroup;
  if (!takes_name && fields.size() == 2) fields.insert(fields.begin() + 1, "");  // "other:r"
  fields.resize(3);
  if (!fields[2].empty() && !ParseRights(fields[2], &entry)) return invalid();
  if (fields[1].empty()) return entry;
  if (!takes_name) return invalid();
  entry.who.tag = entry.who == kOwner ? Tag::kUser : Tag::kGroup;
  OPENEFS_ASSIGN_OR_RETURN(entry.who.id, id_of(entry.who.tag, std::string(fields[1])));
  return entry;
}

}  // namespace openefs::acl
