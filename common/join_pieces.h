// Copies scattered bytes into one string.
#pragma once

#include <string>

#include "common/buffer.h"

namespace openefs {

inline std::string JoinPieces(const BufferList& pieces) {
  std::string bytes;
  bytes.reserve(TotalBytes(pieces));
  for (const Buffer& piece : pieces) bytes.append(piece.view());
  return bytes;
}

}  // namespace openefs
