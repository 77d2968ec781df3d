#include "control/api/efs/input.h"

#include "absl/strings/escaping.h"

namespace openefs::control::efs {
namespace {

namespace json = boost::json;

std::string ToText(const json::value& value) {
  return {value.get_string().data(), value.get_string().size()};
}

// Parsers and queries give whole numbers as one or the other.
int64_t ToNumber(const json::value& value) {
  return value.is_int64() ? value.get_int64() : static_cast<int64_t>(value.to_number<double>());
}

}  // namespace

const json::value* Input::Find(const char* name) const {
  const json::value* value = members_->if_contains(name);
  return value == nullptr || value->is_null() ? nullptr : value;
}

std::string Input::Text(const char* name) const {
  const json::value* value = Find(name);
  return value == nullptr ? "" : ToText(*value);
}

bool Input::Flag(const char* name) const {
  const json::value* value = Find(name);
  return value != nullptr && value->get_bool();
}

int64_t Input::Number(const char* name) const {
  const json::value* value = Find(name);
  return value == nullptr ? 0 : ToNumber(*value);
}

double Input::Real(const char* name) const {
  const json::value* value = Find(name);
  return value == nullptr ? 0 : value->to_number<double>();
}

std::string Input::Bytes(const char* name) const {
  std::string bytes;
  absl::Base64Unescape(Text(name), &bytes);
  return bytes;
}

Input Input::Part(const char* name) const {
  static const auto* nothing = new json::object;
  const json::value* value = Find(name);
  return Input(value == nullptr ? nothing : &value->get_object());
}

const json::array& Input::Items(const char* name) const {
  static const auto* nothing = new json::array;
  const json::value* value = Find(name);
  return value == nullptr ? *nothing : value->get_array();
}

std::vector<std::string> Input::Texts(const char* name) const {
  std::vector<std::string> texts;
  for (const json::value& item : Items(name)) texts.push_back(ToText(item));
  return texts;
}

std::vector<int64_t> Input::Numbers(const char* name) const {
  std::vector<int64_t> numbers;
  for (const json::value& item : Items(name)) numbers.push_back(ToNumber(item));
  return numbers;
}

std::vector<Input> Input::Parts(const char* name) const {
  std::vector<Input> parts;
  for (const json::value& item : Items(name)) parts.emplace_back(&item.get_object());
  return parts;
}

std::map<std::string, std::string> Input::Map(const char* name) const {
  std::map<std::string, std::string> map;
  const json::value* value = Find(name);
  if (value == nullptr) return map;
  for (const auto& [key, item] : value->get_object()) map[std::string(key)] = ToText(item);
  return map;
}

}  // namespace openefs::control::efs
