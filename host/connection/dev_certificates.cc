#include "host/connection/dev_certificates.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/files.h"

namespace openefs {
namespace {

// Each start makes new ones, and nothing renews them in between.
constexpr int64_t kValidSeconds = 10 * tls::kRoleCertificateSeconds;

std::string DirectoryIn(const std::string& data_dir) { return data_dir + "/certificates"; }
std::string AuthorityIn(const std::string& data_dir) { return DirectoryIn(data_dir) + "/ca.pem"; }

calls::SecurityFiles FilesOf(const std::string& data_dir, Role role, NodeId node) {
  const std::string own =
      absl::StrCat(DirectoryIn(data_dir), "/", RoleName(role), "-", node, ".pem");
  return {own, own, AuthorityIn(data_dir)};
}

// Who can read these keys administers the cluster.
absl::Status MakePrivateDirectory(const std::filesystem::path& path) {
  std::error_code error;
  std::filesystem::create_directory(path, error);
  if (!error) std::filesystem::permissions(path, std::filesystem::perms::owner_all, error);
  if (!error) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("cannot make ", path.string(), ": ", error.message()));
}

}  // namespace

absl::StatusOr<tls::Credential> MakeDevAuthority(const std::string& data_dir,
                                                 const SealingKey& root_key) {
  absl::StatusOr<tls::Credential> authority = tls::AuthorityOf(root_key);
  if (!authority.ok()) return authority;
  absl::Status written = MakePrivateDirectory(DirectoryIn(data_dir));
  if (written.ok()) written = WriteFileDurably(AuthorityIn(data_dir), authority->certificate);
  if (!written.ok()) return written;
  return authority;
}

absl::StatusOr<calls::SecurityPtr> MakeDevSecurity(const std::string& data_dir,
                                                   const tls::Credential& authority,
                                                   const tls::Identity& identity) {
  const absl::StatusOr<std::string> credential = tls::MakeRoleCredential(
      authority, identity, SystemClock::Get()->WallMs() / 1000 + kValidSeconds);
  if (!credential.ok()) return credential.status();
  const calls::SecurityFiles files = FilesOf(data_dir, identity.role, identity.node_id);
  const absl::Status written = WriteFileDurably(files.certificate, *credential);
  if (!written.ok()) return written;
  return calls::LoadSecurity(files);
}

absl::StatusOr<calls::SecurityPtr> BorrowDevSecurity(const std::string& data_dir) {
  return calls::LoadSecurity(FilesOf(data_dir, Role::kControl, 1));
}

}  // namespace openefs
