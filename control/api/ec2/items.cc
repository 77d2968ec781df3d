#include "control/api/ec2/items.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "common/policy/wildcard.h"
#include "control/api/protocol/page_marker.h"
#include "control/web/http/xml.h"

namespace openefs::control::ec2 {
namespace {

constexpr char kTag[] = "tag:";  // what follows is a key, which means what it says

std::string Spell(const std::string& property) {
  if (absl::StartsWith(property, kTag)) return property;
  return absl::AsciiStrToLower(absl::StrReplaceAll(property, {{"-", ""}}));
}

// Some item has it, or there is none to tell.
bool IsFilter(const std::string& name, const std::vector<Item>& items) {
  return items.empty() || absl::StartsWith(name, kTag) || name == "tag-key" ||
         std::any_of(items.begin(), items.end(), [&](const Item& item) { return item.Has(name); });
}

}  // namespace

Item& Item::Add(const std::string& name, const std::string& text) {
  xml_ += XmlText(name.c_str(), text);
  return AddProperty(name, text);
}

Item& Item::AddXml(const std::string& xml) {
  xml_ += xml;
  return *this;
}

Item& Item::AddProperty(const std::string& name, const std::string& value) {
  properties_.emplace(Spell(name), value);
  return *this;
}

Item& Item::AddTags(const google::protobuf::RepeatedPtrField<pb::EfsTag>& tags) {
  std::string all;
  for (const pb::EfsTag& tag : tags) {
    all += XmlTree("item", XmlText("key", tag.key()) + XmlText("value", tag.value()));
    AddProperty(kTag + tag.key(), tag.value()).AddProperty("tag-key", tag.key());
  }
  return AddXml(XmlTree("tagSet", all));
}

bool Item::Has(const std::string& property) const { return properties_.contains(Spell(property)); }

bool Item::Is(const std::string& property, const std::string& value) const {
  const auto [first, last] = properties_.equal_range(Spell(property));
  return std::any_of(first, last, [&](const auto& found) { return found.second == value; });
}

bool Item::Matches(const std::string& property, const std::vector<std::string>& patterns) const {
  const auto [first, last] = properties_.equal_range(Spell(property));
  return std::any_of(first, last,
                     [&](const auto& found) { return policy::MatchesAny(patterns, found.second); });
}

ApiError DoesNotExist(const Wanted& wanted, const std::string& id) {
  return {400, wanted.error, absl::StrCat(wanted.parameter, " '", id, "' does not exist"), {}};
}

std::optional<ApiError> ChooseWanted(const Form& form, const Wanted& wanted,
                                     std::vector<Item>* items) {
  const std::vector<std::string> ids = form.Texts(wanted.parameter);
  if (ids.empty()) return std::nullopt;
  std::vector<Item> chosen;
  for (const std::string& id : ids) {
    const auto found = std::find_if(items->begin(), items->end(),
                                    [&](const Item& item) { return item.Is(wanted.property, id); });
    if (found == items->end()) return DoesNotExist(wanted, id);
    chosen.push_back(*found);
  }
  *items = std::move(chosen);
  return std::nullopt;
}

QueryResult ListItems(const Form& form, const char* name, const std::vector<Item>& items,
                      const std::string& next) {
  const std::vector<Form> filters = form.Parts("Filter");
  for (const Form& filter : filters) {
    const std::string property = filter.Text("Name");
    if (IsFilter(property, items)) continue;
    return ApiError{400, "InvalidParameterValue", "The filter '" + property + "' is invalid", {}};
  }
  std::string all;
  for (const Item& item : items) {
    const bool passes = std::all_of(filters.begin(), filters.end(), [&](const Form& filter) {
      return item.Matches(filter.Text("Name"), filter.Texts("Value"));
    });
    if (passes) all += XmlTree("item", item.xml());
  }
  return XmlTree(name, all) + (next.empty() ? "" : XmlText("nextToken", next));
}

std::optional<ApiError> CheckNextToken(const Form& form, const char* type) {
  if (IsIdMarker(form.Text("NextToken"), type)) return std::nullopt;
  return InvalidMarker("NextToken", "InvalidPaginationToken");
}

RecordPage ListRecords(const QueryCall& call, const std::string& prefix, uint32_t most) {
  const std::string marker = call.form.Text("NextToken");
  uint32_t limit = 0;
  if (!absl::SimpleAtoi(call.form.Text("MaxResults"), &limit)) limit = most;
  metadata::RecordStore::Page page =
      call.records.List(prefix, marker.empty() ? "" : prefix + marker, std::clamp(limit, 1u, most));
  std::string next = page.end ? "" : page.records.back().key.substr(prefix.size());
  return {std::move(page.records), std::move(next)};
}

}  // namespace openefs::control::ec2
