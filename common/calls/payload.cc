#include "common/calls/payload.h"

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <cstdint>
#include <cstring>

namespace openefs::calls {
namespace {

constexpr size_t kLengthBytes = sizeof(uint32_t);

class PayloadReader {
 public:
  explicit PayloadReader(const BufferList& pieces)
      : piece_(pieces.begin()), left_(TotalBytes(pieces)) {}

  size_t left() const { return left_; }

  // False: there are not so many bytes.
  bool Read(size_t bytes, std::string* out) {
    if (bytes > left_) return false;
    left_ -= bytes;
    out->clear();
    out->reserve(bytes);
    while (out->size() < bytes) {
      while (offset_ == piece_->size()) {
        ++piece_;
        offset_ = 0;
      }
      const std::string_view part = piece_->view().substr(offset_, bytes - out->size());
      out->append(part);
      offset_ += part.size();
    }
    return true;
  }

 private:
  BufferList::const_iterator piece_;
  size_t offset_ = 0;
  size_t left_;
};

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
  PayloadReader reader(payload);
  if (reader.left() == 0) return true;
  for (std::string* field : fields) {
    if (!reader.Read(kLengthBytes, field)) return false;
    uint32_t length = 0;
    std::memcpy(&length, field->data(), kLengthBytes);
    if (!reader.Read(boost::endian::little_to_native(length), field)) return false;
  }
  return reader.left() == 0;
}

}  // namespace openefs::calls
