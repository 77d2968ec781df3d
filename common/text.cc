#include "common/text.h"

#include <boost/nowide/utf/utf.hpp>
#include <cstdint>
#include <optional>

#include "absl/strings/str_format.h"

namespace openefs {
namespace {

constexpr std::string_view kReplacementCharacter = "\ufffd";

struct Utf8Character {
  std::string_view bytes;
  std::optional<uint32_t> code_point;  // nothing: `bytes` is one invalid byte
};

// Removes the first character of `text`, which is not empty.
Utf8Character TakeUtf8Character(std::string_view& text) {
  namespace utf = boost::nowide::utf;
  const char* end = text.data();
  const uint32_t code_point = utf::utf_traits<char>::decode(end, text.data() + text.size());
  Utf8Character taken{text.substr(0, 1), std::nullopt};
  if (utf::is_valid_codepoint(code_point)) taken = {{text.data(), end}, code_point};
  text.remove_prefix(taken.bytes.size());
  return taken;
}

// Unicode's categories Cc, Zl and Zp, and its property Bidi_Control.
bool IsUnprintable(uint32_t c) {
  return c < 0x20 || (c >= 0x7f && c <= 0x9f) || c == 0x61c || c == 0x200e || c == 0x200f ||
         (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
}

std::string EscapeOneByte(char byte) {
  if (byte == '\n') return "\\n";
  if (byte == '\r') return "\\r";
  if (byte == '\t') return "\\t";
  return absl::StrFormat("\\x%02x", static_cast<unsigned char>(byte));
}

}  // namespace

bool IsValidUtf8(std::string_view text) {
  while (!text.empty()) {
    if (!TakeUtf8Character(text).code_point) return false;
  }
  return true;
}

std::string ToValidUtf8(std::string_view text, size_t max_bytes) {
  std::string valid;
  while (!text.empty()) {
    const Utf8Character next = TakeUtf8Character(text);
    const std::string_view bytes = next.code_point ? next.bytes : kReplacementCharacter;
    if (valid.size() + bytes.size() > max_bytes) break;
    valid += bytes;
  }
  return valid;
}

std::string EscapeUnprintable(std::string_view text) {
  std::string escaped;
  while (!text.empty()) {
    const Utf8Character next = TakeUtf8Character(text);
    if (next.code_point && !IsUnprintable(*next.code_point)) {
      escaped += next.bytes;
    } else if (next.code_point && next.bytes.size() > 1) {
      absl::StrAppendFormat(&escaped, "\\u%04x", *next.code_point);
    } else {
      escaped += EscapeOneByte(next.bytes.front());
    }
  }
  return escaped;
}

std::string EscapeUnprintableInJson(std::string_view json) {
  std::string escaped;
  while (!json.empty()) {
    const Utf8Character next = TakeUtf8Character(json);
    if (!next.code_point) {
      escaped += kReplacementCharacter;
    } else if (IsUnprintable(*next.code_point)) {
      absl::StrAppendFormat(&escaped, "\\u%04x", *next.code_point);
    } else {
      escaped += next.bytes;
    }
  }
  return escaped;
}

}  // namespace openefs
