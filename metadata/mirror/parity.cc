#include "metadata/mirror/parity.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "common/assign_or_return.h"
#include "common/crc32c.h"
#include "common/file_system.h"
#include "common/return_if_error.h"

namespace openefs::metadata {
namespace {

constexpr uint64_t kParityBlockBytes = uint64_t{64} << 10;
constexpr size_t kBlocksPerStripe = 16;
constexpr uint64_t kParityStripeBytes = kBlocksPerStripe * kParityBlockBytes;

using BlockChecksums = std::array<uint32_t, kBlocksPerStripe>;

// As it stands in the parity file. The last one of a file may have a shorter sum.
struct ParityStripe {
  BlockChecksums checksums{};
  std::string sum;
};

uint64_t ParityOffsetOf(uint64_t offset) {
  return offset / kParityStripeBytes * (sizeof(BlockChecksums) + kParityBlockBytes);
}

void AddToSum(std::string_view block, std::string& sum) {
  sum.resize(std::max(sum.size(), block.size()));
  std::ranges::transform(block, sum, sum.begin(), std::bit_xor<char>());
}

// What the disk cannot read is zeros.
absl::StatusOr<std::string> ReadBlockAt(File& file, uint64_t offset, uint64_t bytes) {
  std::string block(bytes, '\0');
  const absl::Status read = file.ReadAt(offset, block.data(), block.size()).status();
  if (absl::IsDataLoss(read)) return std::string(bytes, '\0');
  OPENEFS_RETURN_IF_ERROR(read);
  return block;
}

absl::StatusOr<ParityStripe> MeasureStripe(File& file, uint64_t offset, uint64_t size) {
  ParityStripe stripe;
  for (uint32_t& checksum : stripe.checksums) {
    if (offset >= size) break;
    OPENEFS_ASSIGN_OR_RETURN(const std::string block,
                             ReadBlockAt(file, offset, std::min(kParityBlockBytes, size - offset)));
    checksum = Crc32c(block);
    AddToSum(block, stripe.sum);
    offset += kParityBlockBytes;
  }
  return stripe;
}

// The two sums differ by exactly the damage, if one block has all of it.
absl::StatusOr<bool> MendStripe(File& file, File& parity, uint64_t offset, uint64_t size) {
  OPENEFS_ASSIGN_OR_RETURN(ParityStripe found, MeasureStripe(file, offset, size));
  BlockChecksums wanted = found.checksums;
  const uint64_t at = ParityOffsetOf(offset);
  parity.ReadAt(at, reinterpret_cast<char*>(wanted.data()), sizeof wanted).IgnoreError();
  const size_t bad = std::ranges::mismatch(wanted, found.checksums).in1 - wanted.begin();
  const uint64_t begin = offset + bad * kParityBlockBytes;
  if (bad == wanted.size() || begin >= size) return false;
  OPENEFS_ASSIGN_OR_RETURN(const std::string sum,
                           ReadBlockAt(parity, at + sizeof wanted, found.sum.size()));
  OPENEFS_ASSIGN_OR_RETURN(const std::string damaged,
                           ReadBlockAt(file, begin, std::min(kParityBlockBytes, size - begin)));
  std::string& block = found.sum;
  AddToSum(sum, block);
  AddToSum(damaged, block);
  block.resize(damaged.size());
  if (Crc32c(block) != wanted[bad]) return false;
  OPENEFS_RETURN_IF_ERROR(file.WriteAt(begin, {{block.data(), block.size()}}));
  OPENEFS_RETURN_IF_ERROR(file.Sync());
  return true;
}

}  // namespace

absl::Status WriteParity(const std::string& path, const std::string& parity) {
  OPENEFS_ASSIGN_OR_RETURN(const auto file, PosixFileSystem()->OpenExisting(path));
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  OPENEFS_ASSIGN_OR_RETURN(const auto out, PosixFileSystem()->Open(parity));
  for (uint64_t offset = 0; offset < size; offset += kParityStripeBytes) {
    OPENEFS_ASSIGN_OR_RETURN(ParityStripe stripe, MeasureStripe(*file, offset, size));
    OPENEFS_RETURN_IF_ERROR(
        out->WriteAt(ParityOffsetOf(offset), {{stripe.checksums.data(), sizeof stripe.checksums},
                                              {stripe.sum.data(), stripe.sum.size()}}));
  }
  return out->Sync();
}

// The file is opened first: one that is replaced meanwhile must not get its old content back.
absl::StatusOr<int> MendFromParity(const std::string& path, const std::string& parity) {
  OPENEFS_ASSIGN_OR_RETURN(const auto file, PosixFileSystem()->OpenExisting(path));
  OPENEFS_ASSIGN_OR_RETURN(const auto stripes, PosixFileSystem()->OpenExisting(parity));
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  file->DropCache();
  int mended = 0;
  for (uint64_t offset = 0; offset < size; offset += kParityStripeBytes) {
    OPENEFS_ASSIGN_OR_RETURN(const bool is_mended, MendStripe(*file, *stripes, offset, size));
    mended += is_mended ? 1 : 0;
  }
  return mended;
}

}  // namespace openefs::metadata
