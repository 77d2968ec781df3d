// DER elements, one after the other: what extensions of certificates consist of.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace openefs::tls {

inline constexpr uint8_t kOctetString = 0x04;
inline constexpr uint8_t kUtf8String = 0x0c;
inline constexpr uint8_t kUtcTime = 0x17;
inline constexpr uint8_t kSequence = 0x30;
inline constexpr uint8_t kExplicit0 = 0xa0;

// One element. `content` has less than 64 KiB.
std::string DerElement(uint8_t tag, std::string_view content);

class DerReader {
 public:
  // `bytes` outlive it.
  explicit DerReader(std::string_view bytes) : rest_(bytes) {}

  bool empty() const { return rest_.empty(); }

  // The content of the next element, if it has this tag and is whole.
  std::optional<std::string_view> Take(uint8_t tag);

 private:
  std::string_view rest_;
};

}  // namespace openefs::tls
