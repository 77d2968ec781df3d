#include "control/api/protocol/model.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "common/check.h"
#include "control/web/http/text.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

// What is wrong: "must ...". Empty: nothing.
using Fault = std::string;

// Code points, as the model counts.
size_t Characters(std::string_view text) {
  return std::count_if(text.begin(), text.end(),
                       [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; });
}

// `unit` of lengths, which are never below 0.
std::string Range(const Shape& shape, absl::string_view unit) {
  if (shape.max == kAny) return absl::StrCat("at least ", shape.min, unit);
  if (shape.min == 0 && !unit.empty()) return absl::StrCat("at most ", shape.max, unit);
  return absl::StrCat(shape.min, " to ", shape.max, unit);
}

bool IsWithin(double value, const Shape& shape) {
  return value >= static_cast<double>(shape.min) && value <= static_cast<double>(shape.max);
}

Fault CheckBytes(const json::value& value, const Shape& shape) {
  std::string bytes;
  const bool decoded =
      value.is_string() && absl::Base64Unescape(std::string(value.get_string()), &bytes);
  const bool fits = decoded && IsWithin(static_cast<double>(bytes.size()), shape);
  return fits ? "" : "must be " + Range(shape, " bytes") + " in base64";
}

Fault CheckChoice(const json::value& value, const Shape& shape) {
  const std::vector<std::string> choices = absl::StrSplit(shape.detail, '|');
  const bool found = value.is_string() &&
                     std::any_of(choices.begin(), choices.end(), [&](const std::string& choice) {
                       return value.get_string() == choice.c_str();
                     });
  return found ? "" : "must be " + absl::StrJoin(choices, " or ");
}

Fault CheckNumber(const json::value& value, const Shape& shape) {
  boost::system::error_code error;
  const double number = value.is_number() ? value.to_number<double>(error) : 0;
  if (!value.is_number() || error) return "must be a number";
  if (shape.kind == Kind::kWhole && std::floor(number) != number) return "must be an integer";
  if (shape.max == kAny && number > kAny) return absl::StrCat("must be at most ", kAny);
  return IsWithin(number, shape) ? "" : "must be " + Range(shape, "");
}

struct Member {
  std::string name;
  bool required = false;
};

std::vector<Member> MembersOf(const char* members) {
  std::vector<Member> all;
  for (absl::string_view name : absl::StrSplit(members, ' ', absl::SkipEmpty())) {
    const bool required = absl::ConsumeSuffix(&name, "!");
    all.push_back({std::string(name), required});
  }
  return all;
}

// `sentence` is the member's path, a blank, the rule and a full stop. Beyond AWS, the parts are
// also given apart, so that the console can name its own field.
ApiError MemberError(const char* code, const std::string& sentence) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(absl::StripSuffix(sentence, "."), absl::MaxSplits(' ', 1));
  return {400, code, sentence, {{"Member", parts.first}, {"Reason", parts.second}}};
}

// A member of the URI or the query has come as text.
json::value FromText(const Shape& shape, const std::string& text) {
  double number = 0;
  const bool is_number = shape.kind == Kind::kWhole || shape.kind == Kind::kReal;
  if (is_number && absl::SimpleAtod(text, &number)) return number;
  if (shape.kind == Kind::kFlag && (text == "true" || text == "false")) return text == "true";
  absl::Time time;
  if (shape.kind == Kind::kTime && absl::ParseTime(absl::RFC3339_full, text, &time, nullptr)) {
    return absl::ToUnixSeconds(time);
  }
  return json::string(text);
}

// The model's name, or as `tagKeys` and `deletionMode` are in a query.
std::string QueryName(const ApiRequest& request, std::string name) {
  if (!request.query.contains(name)) name[0] = absl::ascii_tolower(name[0]);
  return name;
}

}  // namespace

Model::Model(std::span<const Shape> shapes, const char* code, const char* missing_code)
    : shapes_(shapes), code_(code), missing_code_(missing_code == nullptr ? code : missing_code) {
  for (const Shape& shape : shapes_) {
    const bool has_pattern = shape.kind == Kind::kText && *shape.detail != '\0';
    if (has_pattern) patterns_.emplace(shape.name, shape.detail);
  }
}

std::variant<json::object, ApiError> Model::Read(const ApiRequest& request,
                                                 const char* members) const {
  json::object read;
  for (const Member& member : MembersOf(members)) {
    const Shape& shape = ShapeOf(member.name);
    json::value value = FindMember(request, shape);
    if (value.is_null() && !member.required) continue;
    if (value.is_null()) return MemberError(missing_code_, member.name + " is required.");
    std::string wrong = Check(member.name, shape, value);
    if (!wrong.empty()) return MemberError(code_, wrong);
    read[member.name] = std::move(value);
  }
  return read;
}

json::object Model::Find(const ApiRequest& request, const char* members) const {
  json::object found;
  for (const Member& member : MembersOf(members)) {
    found[member.name] = FindMember(request, ShapeOf(member.name));
  }
  return found;
}

const Shape& Model::ShapeOf(std::string_view name) const {
  const auto shape = std::find_if(shapes_.begin(), shapes_.end(),
                                  [&](const Shape& one) { return one.name == name; });
  OPENEFS_CHECK(shape != shapes_.end());
  return *shape;
}

// ---- Where members stand

json::value Model::FromQuery(const ApiRequest& request, const Shape& shape) const {
  const auto [first, last] = request.query.equal_range(QueryName(request, std::string(shape.name)));
  if (first == last) return nullptr;
  if (shape.kind != Kind::kList) return FromText(shape, first->second);
  json::array items;
  for (auto it = first; it != last; ++it) {
    items.push_back(FromText(ShapeOf(shape.detail), it->second));
  }
  return items;
}

json::value Model::FindMember(const ApiRequest& request, const Shape& shape) const {
  const auto in_path = request.path.find(std::string(shape.name));
  if (in_path != request.path.end()) return FromText(shape, in_path->second);
  if (json::value value = FromQuery(request, shape); !value.is_null()) return value;
  const json::value* in_body = request.body.if_contains(shape.name);
  return in_body == nullptr ? json::value() : *in_body;
}

json::object Model::FromForm(const Form& form, const char* members,
                             const std::string& prefix) const {
  json::object found;
  for (const Member& member : MembersOf(members)) {
    found[member.name] = FromField(form, ShapeOf(member.name), prefix + member.name);
  }
  return found;
}

// A list is read to one item more than it may have, so that the check refuses it.
json::value Model::FromField(const Form& form, const Shape& shape, const std::string& name) const {
  if (!form.Has(name) && !form.HasPart(name)) return nullptr;
  if (shape.kind == Kind::kStructure) return FromForm(form, shape.detail, name + ".");
  if (shape.kind != Kind::kList) return FromText(shape, form.Text(name));
  json::array items;
  for (int64_t i = 1; i <= shape.max + 1; ++i) {
    json::value item = FromField(form, ShapeOf(shape.detail), absl::StrCat(name, ".member.", i));
    if (item.is_null()) break;
    items.push_back(std::move(item));
  }
  return items;
}

// ---- What they look like

std::string Model::Check(const std::string& where, const Shape& shape,
                         const json::value& value) const {
  if (shape.kind == Kind::kList) return CheckList(where, shape, value);
  if (shape.kind == Kind::kMap) return CheckMap(where, shape, value);
  if (shape.kind == Kind::kStructure) return CheckStructure(where, shape, value);
  const Fault fault = CheckValue(shape, value);
  return fault.empty() ? "" : absl::StrCat(where, " ", fault, ".");
}

std::string Model::CheckList(const std::string& where, const Shape& shape,
                             const json::value& value) const {
  if (!value.is_array()) return where + " must be a list.";
  const json::array& items = value.get_array();
  if (!IsWithin(static_cast<double>(items.size()), shape)) {
    return absl::StrCat(where, " must have ", Range(shape, " items"), ".");
  }
  for (size_t i = 0; i < items.size(); ++i) {
    const std::string item = absl::StrCat(where, "[", i, "]");
    if (std::string wrong = Check(item, ShapeOf(shape.detail), items[i]); !wrong.empty()) {
      return wrong;
    }
  }
  return "";
}

std::string Model::CheckMap(const std::string& where, const Shape& shape,
                            const json::value& value) const {
  if (!value.is_object()) return where + " must be a structure.";
  const json::object& items = value.get_object();
  if (!IsWithin(static_cast<double>(items.size()), shape)) {
    return absl::StrCat(where, " must have ", Range(shape, " items"), ".");
  }
  for (const auto& [name, item] : items) {
    std::string wrong =
        Check(absl::StrCat(where, ".", std::string(name)), ShapeOf(shape.detail), item);
    if (!wrong.empty()) return wrong;
  }
  return "";
}

std::string Model::CheckStructure(const std::string& where, const Shape& shape,
                                  const json::value& value) const {
  if (!value.is_object()) return where + " must be a structure.";
  for (const Member& member : MembersOf(shape.detail)) {
    const std::string name = where + "." + member.name;
    const json::value* found = value.get_object().if_contains(member.name);
    const bool there = found != nullptr && !found->is_null();
    if (!there && member.required) return name + " is required.";
    if (!there) continue;
    if (std::string wrong = Check(name, ShapeOf(member.name), *found); !wrong.empty()) {
      return wrong;
    }
  }
  return "";
}

std::string Model::CheckValue(const Shape& shape, const json::value& value) const {
  switch (shape.kind) {
    case Kind::kText:
    case Kind::kFreeText:
      return CheckText(shape, value);
    case Kind::kBytes:
      return CheckBytes(value, shape);
    case Kind::kChoice:
      return CheckChoice(value, shape);
    case Kind::kTime:
      return CheckNumber(value, shape).empty() ? "" : "must be a time from 1970 on";
    case Kind::kFlag:
      return value.is_bool() ? "" : "must be true or false";
    default:
      return CheckNumber(value, shape);
  }
}

std::string Model::CheckText(const Shape& shape, const json::value& value) const {
  if (!value.is_string()) return "must be a string";
  const std::string text(value.get_string().data(), value.get_string().size());
  if (!IsUtf8(text)) return "must be a string";  // no parser has looked at the URI
  // Patterns meet only texts of limited length.
  if (!IsWithin(static_cast<double>(Characters(text)), shape)) {
    return "must have " + Range(shape, " characters");
  }
  if (shape.kind == Kind::kFreeText) return "";
  if (HasControlCharacters(text)) return "must not have control characters";
  const auto pattern = patterns_.find(shape.name);
  const bool matches = pattern == patterns_.end() || std::regex_match(text, pattern->second);
  return matches ? "" : absl::StrCat("must be ", shape.words);
}

}  // namespace openefs::control
