// Walks over bytes that lie in several pieces.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>

#include "common/buffer.h"
#include "common/check.h"

namespace openefs::calls {

// `pieces` outlive it. Nobody asks for more bytes than are left. One thread at a time.
class PieceReader {
 public:
  explicit PieceReader(const BufferList& pieces) : pieces_(pieces), left_(TotalBytes(pieces)) {}
  size_t left() const { return left_; }

  // None: it is cut off, or longer than 64 bits.
  std::optional<uint64_t> Varint() {
    uint64_t value = 0;
    for (int shift = 0; shift < 64 && left_ > 0; shift += 7) {
      const auto byte = static_cast<uint8_t>(Byte());
      value |= uint64_t{byte & 0x7fu} << shift;
      if (byte < 0x80) return value;
    }
    return std::nullopt;
  }
  void Skip(size_t size) {
    Take(size, [](const Buffer&) {});
  }

  void Copy(char* out, size_t size) {
    Take(size, [&out](const Buffer& piece) {
      std::memcpy(out, piece.data(), piece.size());
      out += piece.size();
    });
  }
  BufferList Share(size_t size) {
    BufferList shared;
    Take(size, [&shared](const Buffer& piece) { shared.push_back(piece); });
    return shared;
  }

 private:
  char Byte() {
    while (offset_ == pieces_[index_].size()) {
      ++index_;
      offset_ = 0;
    }
    --left_;
    return pieces_[index_].data()[offset_++];
  }
  template <typename Visit>
  void Take(size_t size, Visit visit) {
    OPENEFS_CHECK(size <= left_);
    left_ -= size;
    while (size > 0) {
      const Buffer part = pieces_[index_].Slice(offset_, size);
      if (!part.empty()) visit(part);
      size -= part.size();
      offset_ += part.size();
      if (offset_ < pieces_[index_].size()) continue;
      ++index_;
      offset_ = 0;
    }
  }

  const BufferList& pieces_;
  size_t left_;
  size_t index_ = 0;
  size_t offset_ = 0;
};

}  // namespace openefs::calls
