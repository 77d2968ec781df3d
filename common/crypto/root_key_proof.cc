#include "common/crypto/root_key_proof.h"

#include "absl/strings/str_cat.h"
#include "common/files.h"

namespace openefs {
namespace {

constexpr char kText[] = "openefs";
constexpr char kContext[] = "root key";
constexpr size_t kProofBytes = 36;  // as SealingKey seals kText

std::string PathIn(const std::string& directory) { return directory + "/root-key-proof"; }

// `proofs`: as they were read; NOT_FOUND: there are none.
absl::Status Judge(const std::string& directory, const absl::StatusOr<std::string>& proofs,
                   const SealingKey* root_key) {
  if (absl::IsNotFound(proofs.status())) return absl::OkStatus();
  if (!proofs.ok()) return proofs.status();
  if (root_key == nullptr) {
    return absl::FailedPreconditionError(
        absl::StrCat("data directory ", directory,
                     " is encrypted: name the file of the cluster's root key (root_key_file in the "
                     "configuration, --root-key-file for fsck)"));
  }
  if (OpensAll(*root_key, *proofs)) return absl::OkStatus();
  if (CountProofs(*proofs) > 1) {
    return absl::FailedPreconditionError(absl::StrCat(
        "data directory ", directory, " is encrypted in part with a root key that was replaced: ",
        "put the old one back into the file, after the new one, until `openefs cluster status` "
        "says that it is no longer needed"));
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "data directory ", directory, " is encrypted with another root key than the one given"));
}

}  // namespace

std::string ProveRootKey(const SealingKey& root_key, bool older) {
  std::string proofs = root_key.Seal(kText, kContext);
  if (older && root_key.has_older()) proofs += ProveRootKey(root_key.Older(), true);
  return proofs;
}

std::string WithoutOlderProofs(const SealingKey& root_key, std::string_view proofs) {
  std::string kept;
  for (size_t at = 0; at < proofs.size(); at += kProofBytes) {
    const std::string_view proof = proofs.substr(at, kProofBytes);
    if (!root_key.NeedsOlder(proof, kContext)) kept += proof;
  }
  return kept;
}

std::string WithProofOf(const SealingKey& root_key, std::string_view proofs) {
  if (!WithoutOlderProofs(root_key, proofs).empty()) return std::string(proofs);
  return ProveRootKey(root_key).append(proofs);
}

bool OpensAll(const SealingKey& root_key, std::string_view proofs) {
  for (size_t at = 0; at < proofs.size(); at += kProofBytes) {
    if (!root_key.Open(proofs.substr(at, kProofBytes), kContext).ok()) return false;
  }
  return true;
}

size_t CountProofs(std::string_view proofs) {
  return (proofs.size() + kProofBytes - 1) / kProofBytes;
}

bool HasProofsOf(std::string_view proofs, std::string_view others) {
  for (size_t at = 0; at < others.size(); at += kProofBytes) {
    if (proofs.find(others.substr(at, kProofBytes)) == std::string_view::npos) return false;
  }
  return !others.empty();
}

absl::StatusOr<std::string> ReadRootKeyProofs(const std::string& directory) {
  absl::StatusOr<std::string> proofs = ReadSmallFile(PathIn(directory));
  if (absl::IsNotFound(proofs.status())) return "";
  return proofs;
}

absl::Status CheckRootKey(const std::string& directory, const SealingKey* root_key) {
  return Judge(directory, ReadSmallFile(PathIn(directory)), root_key);
}

absl::Status ClaimForRootKey(const std::string& directory, const SealingKey* root_key) {
  const absl::StatusOr<std::string> proofs = ReadDurableFile(PathIn(directory));
  const absl::Status judged = Judge(directory, proofs, root_key);
  if (!judged.ok() || root_key == nullptr) return judged;
  const std::string before = proofs.ok() ? *proofs : "";
  const std::string after = WithProofOf(*root_key, before);
  return after == before ? absl::OkStatus() : WriteFileDurably(PathIn(directory), after);
}

absl::StatusOr<std::string> WriteRootKeyProofs(const std::string& directory,
                                               const SealingKey& root_key, bool older) {
  std::string proofs = ProveRootKey(root_key, older);
  if (auto status = WriteFileDurably(PathIn(directory), proofs); !status.ok()) return status;
  return proofs;
}

}  // namespace openefs
