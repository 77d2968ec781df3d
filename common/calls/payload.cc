#include "common/calls/payload.h"

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <cstdint>
#include <cstring>

#include "common/calls/piece_reader.h"

namespace openefs::calls {
namespace {

constexpr size_t kLengthBytes = sizeof(uint32_t);

// False: there are not so many bytes as its length says.
bool ReadField(PieceReader& reader, std::string* field) {
  uint32_t length = 0;
  if (reader.left() < kLengthBytes) return false;
  reader.Copy(reinterpret_cast<char*>(&length), kLengthBytes);
  boost::endian::little_to_native_inplace(length);
  if (reader.left() < length) return false;
  field->resize(length);
  reader.Copy(field->data(), length);
  return true;
}

}  // namespace

BufferList TakePayload(const PayloadFields& fields) {
  if (fields.empty()) return {};
  size_t bytes = 0;
  for (const std::string* field : fields) bytes += kLengthBytes + field->size();
  MutableBuffer payload(bytes);
  char* next = payload.data();
  for (std::string* field : fields) {
    const auto length = boost::endian::native_to_little(static_cast<uint32_t>(field->size()));
    std::memcpy(next, &length, kLengthBytes);
    next = std::ranges::copy(*field, next + kLengthBytes).out;
    field->clear();
  }
  return {std::move(payload).Freeze()};
}

bool RestorePayload(const BufferList& payload, const PayloadFields& fields) {
  PieceReader reader(payload);
  if (reader.left() == 0) return true;
  for (std::string* field : fields) {
    if (!ReadField(reader, field)) return false;
  }
  return reader.left() == 0;
}

}  // namespace openefs::calls
