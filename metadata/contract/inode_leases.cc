#include "metadata/contract/inode_leases.h"

#include <climits>

namespace openefs::metadata {

std::string EncodeInodeSet(const InodeSet& inodes) {
  std::string bytes(inodes.size() / CHAR_BIT, '\0');
  for (size_t i = 0; i < inodes.size(); ++i) {
    char& byte = bytes[i / CHAR_BIT];
    if (inodes[i]) byte = static_cast<char>(byte | 1 << i % CHAR_BIT);
  }
  return bytes;
}

InodeSet DecodeInodeSet(absl::string_view bytes) {
  InodeSet inodes;
  for (size_t i = 0; i < inodes.size() && i / CHAR_BIT < bytes.size(); ++i) {
    inodes[i] = (static_cast<uint8_t>(bytes[i / CHAR_BIT]) >> i % CHAR_BIT & 1) != 0;
  }
  return inodes;
}

}  // namespace openefs::metadata
