#include "host/connection/role_certificate.h"

#include <filesystem>

#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/crypto/root_key.h"
#include "common/files.h"
#include "common/tls/authority.h"
#include "control/cluster/enrolment/certificate_file.h"

namespace openefs {
namespace {

namespace fs = std::filesystem;

// A role without the root key has a directory of its own, so that its unit need not show it the
// others' keys.
std::string Beside(const std::string& config_path, Role role, const std::string& name) {
  const fs::path config = fs::absolute(config_path);
  const fs::path all = config.parent_path() / "certificates";
  return ((NeedsRootKey(role) ? all : all / config.stem()) / name).string();
}

}  // namespace

tls::Identity IdentityOf(const RoleConfig& config) {
  return {config.cluster_id, config.az, config.role, config.node_id};
}

absl::Status InstallCertificate(const std::string& credential, const std::string& authority,
                                const std::string& config_path, RoleConfig* config) {
  if (config->certificate.empty()) {
    config->certificate =
        Beside(config_path, config->role, fs::path(config_path).stem().string() + ".pem");
    config->cluster_ca = Beside(config_path, config->role, "ca.pem");
  }
  const absl::Status written = control::WriteCertificateFile(config->cluster_ca, authority);
  if (!written.ok()) return written;
  return control::WriteCertificateFile(config->certificate, credential);
}

absl::Status MakeFirstCertificates(const std::string& root_key_file, const std::string& config_path,
                                   RoleConfig* config) {
  if (config->node_id == 0) {
    return absl::FailedPreconditionError(absl::StrCat(
        "a certificate names its node: add node_id to the configuration, a number that no other ",
        RoleName(config->role), " has"));
  }
  const absl::StatusOr<SealingKey> root_key = ReadRootKey(root_key_file);
  if (!root_key.ok()) return root_key.status();
  // The others know this cluster by the authority that it began with.
  const absl::StatusOr<std::string> known =
      ReadSmallFile(config->cluster_ca.empty() ? Beside(config_path, Role::kMetadata, "ca.pem")
                                               : config->cluster_ca);
  const absl::StatusOr<tls::Credential> authority =
      known.ok() ? tls::AuthorityOf(*root_key, *known) : tls::AuthorityOf(*root_key);
  if (!authority.ok()) return authority.status();
  const int64_t now_s = SystemClock::Get()->WallMs() / 1000;
  const absl::StatusOr<std::string> credential = tls::MakeRoleCredential(
      *authority, IdentityOf(*config), now_s + tls::kRoleCertificateSeconds);
  if (!credential.ok()) return credential.status();
  return InstallCertificate(*credential, authority->certificate, config_path, config);
}

}  // namespace openefs
