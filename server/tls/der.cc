#include "server/tls/der.h"

namespace openefs::tls {

std::string DerElement(uint8_t tag, std::string_view content) {
  const size_t size = content.size();
  std::string element(1, static_cast<char>(tag));
  if (size > 0xff) {
    element += {'\x82', static_cast<char>(size >> 8)};
  } else if (size > 0x7f) {
    element += '\x81';
  }
  element += static_cast<char>(size);
  return element.append(content);
}

std::optional<std::string_view> DerReader::Take(uint8_t tag) {
  constexpr uint8_t kLongForm = 0x80;
  constexpr size_t kMaxSizeBytes = 2;  // more than any certificate has
  const auto byte = [this](size_t at) { return static_cast<uint8_t>(rest_[at]); };
  if (rest_.size() < 2 || byte(0) != tag) return std::nullopt;
  size_t size = byte(1);
  size_t header = 2;
  if (size >= kLongForm) {
    const size_t size_bytes = size - kLongForm;
    if (size_bytes == 0 || size_bytes > kMaxSizeBytes || rest_.size() < 2 + size_bytes) {
      return std::nullopt;
    }
    size = 0;
    for (; header < 2 + size_bytes; ++header) size = size << 8 | byte(header);
  }
  if (rest_.size() - header < size) return std::nullopt;
  const std::string_view content = rest_.substr(header, size);
  rest_.remove_prefix(header + size);
  return content;
}

}  // namespace openefs::tls
