#include "host/connection/role_security.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/log.h"
#include "common/tls/trust.h"
#include "control/cluster/enrolment/revocation.h"
#include "host/connection/role_certificate.h"

namespace openefs {
namespace {

// A role that has the root key makes its certificate itself, where there is none or the last one
// has ended.
absl::Status MakeIfNone(const RoleConfig& config) {
  if (config.root_key_file.empty() || !config.certificate_key.empty()) return absl::OkStatus();
  const absl::StatusOr<std::string> present = ReadSmallFile(config.certificate);
  if (!present.ok() && !absl::IsNotFound(present.status())) return present.status();
  const int64_t end_s = present.ok() ? tls::EndOf(*present).value_or(0) : 0;
  if (end_s > SystemClock::Get()->WallMs() / 1000) return absl::OkStatus();
  RoleConfig named = config;
  const absl::Status made = MakeFirstCertificates(config.root_key_file, "", &named);
  if (made.ok()) Log(LogLevel::kInfo, "cli.certificate_made", {{"file", config.certificate}});
  return made;
}

absl::StatusOr<calls::SecurityPtr> Load(const RoleConfig& config) {
  const std::string& key =
      config.certificate_key.empty() ? config.certificate : config.certificate_key;
  absl::StatusOr<calls::SecurityPtr> security =
      calls::LoadSecurity({config.certificate, key, config.cluster_ca});
  if (!security.ok()) return security;
  if (auto loaded = control::LoadRevocations(config.certificate, **security); !loaded.ok())
    return loaded;
  if ((*security)->self().cluster_id == config.cluster_id) return security;
  return absl::FailedPreconditionError(
      absl::StrCat(config.certificate, ": is a certificate of another cluster"));
}

// Front-ends and control nodes may be configured without a node id. Their certificates have none.
absl::Status CheckOwner(const tls::Identity& named, const RoleConfig& config) {
  tls::Identity expected = IdentityOf(config);
  const bool stores = config.role == Role::kMetadata || config.role == Role::kDataNode;
  if (!stores && (named.node_id == 0 || config.node_id == 0)) expected.node_id = named.node_id;
  if (named != expected) {
    return absl::FailedPreconditionError(
        absl::StrCat(config.certificate, ": is the certificate of ", tls::Describe(named),
                     ", this is ", tls::Describe(expected)));
  }
  if (named.node_id == 0) {
    Log(LogLevel::kWarning, "cli.certificate_names_no_node",
        {{"what_to_do",
          "set node_id, and run openefs cluster certificates renew --root-key-file"}});
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckEncrypts(const RoleConfig& config, const std::string& file) {
  const bool lacks_key = NeedsRootKey(config.role) && config.root_key_file.empty();
  if (config.allow_plaintext || (!lacks_key && !config.certificate.empty()))
    return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      file, ": has no ", lacks_key ? "root_key_file" : "certificate",
      ": add it (docs/operators/keys.md), or `allow_plaintext: true` to do without encryption"));
}

absl::StatusOr<calls::SecurityPtr> LoadRoleSecurity(const RoleConfig& config) {
  if (config.certificate.empty()) {
    Log(LogLevel::kWarning, "cli.calls_in_clear",
        {{"why", "the configuration names no certificate and cluster_ca"}});
    return nullptr;
  }
  if (absl::Status made = MakeIfNone(config); !made.ok()) return made;
  absl::StatusOr<calls::SecurityPtr> security = Load(config);
  if (!security.ok()) return security;
  const absl::Status own = CheckOwner((*security)->self(), config);
  return own.ok() ? security : own;
}

absl::StatusOr<calls::SecurityPtr> BorrowRoleSecurity(const RoleConfig& config) {
  if (config.certificate.empty()) return nullptr;
  return Load(config);
}

}  // namespace openefs
