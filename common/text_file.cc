#include "common/text_file.h"

#include <boost/locale/encoding_utf.hpp>
#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "common/files.h"

namespace openefs {
namespace {

constexpr uint32_t kByteOrderMark = 0xfeff;

struct WideEncoding {
  size_t unit_bytes;
  bool big_endian;
};

// YAML 1.2, section 5.2, has this order.
constexpr WideEncoding kWideEncodings[] = {{4, true}, {4, false}, {2, true}, {2, false}};

uint32_t FirstCodeUnit(std::string_view bytes, WideEncoding encoding) {
  uint32_t unit = 0;
  for (size_t i = 0; i < encoding.unit_bytes; ++i) {
    unit = unit << 8 |
           static_cast<uint8_t>(bytes[encoding.big_endian ? i : encoding.unit_bytes - 1 - i]);
  }
  return unit;
}

template <typename Unit>
std::optional<std::string> WideToUtf8(std::string_view bytes, WideEncoding encoding) {
  if (bytes.size() % sizeof(Unit) != 0) return std::nullopt;
  std::basic_string<Unit> units;
  for (; !bytes.empty(); bytes.remove_prefix(sizeof(Unit))) {
    units.push_back(static_cast<Unit>(FirstCodeUnit(bytes, encoding)));
  }
  try {
    return boost::locale::conv::utf_to_utf<char>(units, boost::locale::conv::stop);
  } catch (const boost::locale::conv::conversion_error&) {
    return std::nullopt;
  }
}

std::optional<std::string> DecodeToUtf8(const std::string& bytes) {
  for (const WideEncoding encoding : kWideEncodings) {
    if (bytes.size() < encoding.unit_bytes) continue;
    const uint32_t first = FirstCodeUnit(bytes, encoding);
    if (first != kByteOrderMark && (first == 0 || first > '~')) continue;
    return encoding.unit_bytes == 2 ? WideToUtf8<char16_t>(bytes, encoding)
                                    : WideToUtf8<char32_t>(bytes, encoding);
  }
  return bytes;
}

}  // namespace

absl::StatusOr<std::string> DecodeText(const std::string& bytes) {
  std::optional<std::string> decoded = DecodeToUtf8(bytes);
  if (!decoded) {
    return absl::InvalidArgumentError("invalid UTF-16 or UTF-32; save the file as UTF-8");
  }
  std::string text = *std::move(decoded);
  constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
  if (text.starts_with(kUtf8Mark)) text.erase(0, kUtf8Mark.size());
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\r' && text[i + 1] != '\n') text[i] = '\n';
  }
  return text;
}

absl::StatusOr<std::string> ReadTextFile(const std::string& path) {
  const absl::StatusOr<std::string> bytes = ReadSmallFile(path);
  if (!bytes.ok()) return bytes.status();
  absl::StatusOr<std::string> text = DecodeText(*bytes);
  if (text.ok()) return text;
  return absl::InvalidArgumentError(absl::StrCat(path, ": ", text.status().message()));
}

}  // namespace openefs
