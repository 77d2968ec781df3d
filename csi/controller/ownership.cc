#include "csi/controller/ownership.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "common/crypto/sha256.h"

namespace openefs::csi {
namespace {

// Together as many as a resource id may have.
constexpr size_t kClusterDigits = 12;
constexpr size_t kNameDigits = 28;
constexpr size_t kMaxPlainNameBytes = 128;

}  // namespace

bool IsPlainName(const std::string& name) {
  return !name.empty() && name.size() <= kMaxPlainNameBytes &&
         std::ranges::all_of(name, [](unsigned char c) {
           return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.';
         });
}

std::string Ownership::TokenPrefix() const {
  return kVolumeTokenPrefix + Sha256Hex(cluster_).substr(0, kClusterDigits);
}

std::string Ownership::TokenOf(const std::string& name) const {
  return TokenPrefix() + Sha256Hex(name).substr(0, kNameDigits);
}

std::string Ownership::SnapshotNameOf(const std::string& name) const {
  return SnapshotPrefix() + (IsPlainName(name) ? name : TokenOf(name));
}

bool Ownership::Owns(const FileSystemInfo& file_system) const {
  return OwnsToken(file_system.creation_token) && file_system.Tag(kClusterTag) == cluster_;
}

bool Ownership::Owns(const SnapshotInfo& snapshot) const {
  return snapshot.is_manual && snapshot.name.starts_with(SnapshotPrefix());
}

bool Ownership::OwnsToken(const std::string& token) const {
  return token.starts_with(TokenPrefix());
}

}  // namespace openefs::csi
