#include "metadata/client/certificate_source.h"

#include "common/files.h"
#include "metadata/client/cluster_authority.h"

namespace openefs::metadata {
namespace {

using tls::Credential;

absl::StatusOr<Credential> ReadFiles(const CertificateSource& source) {
  absl::StatusOr<std::string> certificate = ReadSmallFile(source.certificate_file);
  if (!certificate.ok()) return certificate.status();
  absl::StatusOr<std::string> key = ReadSmallFile(source.key_file);
  if (!key.ok()) return key.status();
  return Credential{*std::move(certificate), *std::move(key)};
}

absl::StatusOr<Credential> Issue(const CertificateSource& source, RecordStore& records) {
  const absl::StatusOr<Credential> authority = ClusterAuthority(records, source.root_key.get());
  if (!authority.ok()) return authority;
  return tls::IssueServerCertificate(*authority, source.names);
}

}  // namespace

absl::StatusOr<std::unique_ptr<tls::ServerContext>> MakeServerContext(
    const CertificateSource& source, RecordStore& records) {
  const bool given = !source.certificate_file.empty() || !source.key_file.empty();
  const absl::StatusOr<Credential> credential = given ? ReadFiles(source) : Issue(source, records);
  if (!credential.ok()) return credential.status();
  return tls::ServerContext::Make(*credential, source.clients);
}

}  // namespace openefs::metadata
