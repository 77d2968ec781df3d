#include "host/connection/ca_file.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/text_file.h"
#include "common/tls/pem.h"

namespace openefs {

absl::StatusOr<std::string> ReadCaFile(const std::string& path) {
  // About twice a system's bundle. The settings of notices hold two in one record.
  constexpr size_t kMaxCaBytes = 450'000;
  OPENEFS_ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path));
  std::string pem;
  for (const auto& certificate : tls::ReadCertificates(text))
    pem += tls::WriteCertificate(certificate.get());
  if (pem.size() > kMaxCaBytes) {
    return absl::InvalidArgumentError(absl::StrCat(
        path, " has ", pem.size(), " bytes of certificates, and at most ", kMaxCaBytes, " fit"));
  }
  if (!pem.empty()) return pem;
  return absl::InvalidArgumentError(path + (absl::StrContains(text, "BEGIN CERTIFICATE")
                                                ? " has a damaged PEM certificate"
                                                : " has no PEM certificate"));
}

}  // namespace openefs
