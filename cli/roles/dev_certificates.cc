#include "cli/roles/dev_certificates.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/tls/authority.h"

namespace openefs::cli {
namespace {

// Each start makes new ones, and nothing renews them in between.
constexpr int64_t kValidSeconds = 10 * tls::kRoleCertificateSeconds;

calls::SecurityFiles FilesOf(const std::string& data_dir, Role role, NodeId node) {
  const std::string own =
      absl::StrCat(data_dir, "/certificates/", RoleName(role), "-", node, ".pem");
  return {own, own, data_dir + "/certificates/ca.pem"};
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

absl::StatusOr<calls::SecurityPtr> MakeDevSecurity(const std::string& data_dir,
                                                   const SealingKey& root_key,
                                                   const tls::Identity& identity) {
  const absl::StatusOr<tls::Credential> authority = tls::AuthorityOf(root_key);
  if (!authority.ok()) return authority.status();
  const absl::StatusOr<std::string> credential = tls::MakeRoleCredential(
      *authority, identity, SystemClock::Get()->WallMs() / 1000 + kValidSeconds);
  if (!credential.ok()) return credential.status();
  const calls::SecurityFiles files = FilesOf(data_dir, identity.role, identity.node_id);
  absl::Status written = MakePrivateDirectory(std::filesystem::path(files.key).parent_path());
  if (written.ok()) written = WriteFileDurably(files.authority, authority->certificate);
  if (written.ok()) written = WriteFileDurably(files.certificate, *credential);
  if (!written.ok()) return written;
  return calls::LoadSecurity(files);
}

absl::StatusOr<calls::SecurityPtr> BorrowDevSecurity(const std::string& data_dir) {
  const calls::SecurityFiles files = FilesOf(data_dir, Role::kControl, 1);
  std::error_code unknown;
  if (!std::filesystem::exists(files.authority, unknown) && !unknown) return nullptr;
  return calls::LoadSecurity(files);
}

}  // namespace openefs::cli
