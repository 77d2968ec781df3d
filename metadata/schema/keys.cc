#include "metadata/schema/keys.h"

#include <boost/endian/conversion.hpp>

#include "common/check.h"

namespace openefs::metadata {

KeyBuilder::KeyBuilder(FileSystemId fs, KeyTag tag) {
  constexpr size_t kUsualBytes = 47;  // with the string's terminator, one of the allocator's sizes
  key_.reserve(kUsualBytes);
  U64(fs).U8(static_cast<uint8_t>(tag));
}

KeyBuilder& KeyBuilder::BigEndian(uint64_t value, size_t bytes) {
  const uint64_t big = boost::endian::native_to_big(value);
  return Bytes({reinterpret_cast<const char*>(&big + 1) - bytes, bytes});
}

uint64_t KeyReader::BigEndian(size_t bytes) {
  OPENEFS_CHECK(rest_.size() >= bytes);
  uint64_t value = 0;
  for (size_t i = 0; i < bytes; ++i) value = value << 8 | static_cast<uint8_t>(rest_[i]);
  rest_.remove_prefix(bytes);
  return value;
}

std::string PrefixEnd(absl::string_view prefix) {
  std::string end(prefix.data(), prefix.size());
  while (!end.empty() && end.back() == '\xff') end.pop_back();
  OPENEFS_CHECK(!end.empty());
  end.back() = static_cast<char>(static_cast<uint8_t>(end.back()) + 1);
  return end;
}

std::string EncodeU64(uint64_t value) {
  char bytes[8];
  for (int i = 7; i >= 0; --i, value >>= 8) bytes[i] = static_cast<char>(value);
  return std::string(bytes, sizeof(bytes));
}

uint64_t DecodeU64(absl::string_view value) {
  OPENEFS_CHECK(value.size() == 8);
  return KeyReader(value).U64();
}

}  // namespace openefs::metadata
