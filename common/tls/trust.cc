#include "common/tls/trust.h"

#include <openssl/x509v3.h>

#include <ctime>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/tls/authority.h"
#include "common/tls/pem.h"

namespace openefs::tls {
namespace {

using StorePtr = std::shared_ptr<X509_STORE>;

std::string DateOf(const ASN1_TIME* time) {
  std::tm date{};
  if (ASN1_TIME_to_tm(time, &date) != 1) return "an unreadable date";
  return absl::StrFormat("%04d-%02d-%02d", date.tm_year + 1900, date.tm_mon + 1, date.tm_mday);
}

std::string DateOf(int64_t now_s) {
  const std::unique_ptr<ASN1_TIME, Free<ASN1_TIME_free>> time(ASN1_TIME_set(nullptr, now_s));
  return DateOf(time.get());
}

absl::Status Refused(int error, const X509* certificate, int64_t now_s) {
  const std::string here = absl::StrCat(" (here it is ", DateOf(now_s), ")");
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return absl::UnauthenticatedError(
          absl::StrCat("certificate expired on ", DateOf(X509_get0_notAfter(certificate)), here));
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return absl::UnauthenticatedError(absl::StrCat(
          "certificate is not valid before ", DateOf(X509_get0_notBefore(certificate)), here));
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return absl::UnauthenticatedError("certificate was issued by another authority");
    default:
      return absl::UnauthenticatedError(
          absl::StrCat("certificate is refused: ", X509_verify_cert_error_string(error)));
  }
}

// The one URI among the names; SPIFFE allows no second.
absl::StatusOr<std::string> UriIn(X509* certificate) {
  using Names = std::unique_ptr<GENERAL_NAMES, Free<GENERAL_NAMES_free>>;
  const Names names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> uris;
  for (int i = 0; names != nullptr && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_URI) continue;
    const ASN1_IA5STRING* const uri = name->d.uniformResourceIdentifier;
    uris.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(uri)),
                      static_cast<size_t>(ASN1_STRING_length(uri)));
  }
  if (uris.size() != 1) return absl::UnauthenticatedError("certificate names no role");
  return uris.front();
}

}  // namespace

absl::StatusOr<Trust> Trust::In(const std::string& authorities) {
  const std::vector<CertificatePtr> certificates = ReadCertificates(authorities);
  if (certificates.empty()) return absl::InvalidArgumentError("holds no certificates (PEM)");
  Trust trust;
  trust.store_ = StorePtr(X509_STORE_new(), &X509_STORE_free);
  for (const CertificatePtr& certificate : certificates) {
    if (X509_check_ca(certificate.get()) != 1) {
      return absl::InvalidArgumentError("holds a certificate that is not a CA certificate");
    }
    if (X509_STORE_add_cert(trust.store_.get(), certificate.get()) != 1) {
      return absl::InternalError(TakeError());
    }
  }
  return trust;
}

absl::StatusOr<Identity> Trust::Check(const std::string& chain, PeerEnd end, int64_t now_s) const {
  const absl::StatusOr<std::string> uri = UriOf(chain, end, now_s);
  if (!uri.ok()) return uri.status();
  absl::StatusOr<Identity> identity = ParseUri(*uri);
  if (identity.ok()) return identity;
  return absl::UnauthenticatedError(absl::StrCat("certificate: ", identity.status().message()));
}

absl::StatusOr<std::string> Trust::CheckToken(const std::string& chain, int64_t now_s) const {
  const absl::StatusOr<std::string> uri = UriOf(chain, PeerEnd::kClient, now_s);
  if (!uri.ok()) return uri;
  if (uri->starts_with(kTokenUri) && *uri != kTokenUri) return uri->substr(kTokenUri.size());
  return absl::UnauthenticatedError("certificate names no token");
}

absl::Status Trust::CheckHandshake(const std::string& chain, int64_t now_s) const {
  const absl::StatusOr<std::string> uri = UriOf(chain, PeerEnd::kClient, std::nullopt);
  return uri.ok() && uri->starts_with(kTokenUri) ? CheckToken(chain, now_s).status() : uri.status();
}

absl::StatusOr<std::string> Trust::UriOf(const std::string& chain, PeerEnd end,
                                         std::optional<int64_t> now_s) const {
  const std::vector<CertificatePtr> shown = ReadCertificates(chain);
  if (shown.empty()) return absl::UnauthenticatedError("certificate cannot be read");
  const std::unique_ptr<STACK_OF(X509),
                        decltype([](STACK_OF(X509) * stack) { sk_X509_free(stack); })>
      others(sk_X509_new_null());
  for (size_t i = 1; i < shown.size(); ++i) sk_X509_push(others.get(), shown[i].get());
  const std::unique_ptr<X509_STORE_CTX, Free<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
  if (X509_STORE_CTX_init(check.get(), store_.get(), shown.front().get(), others.get()) != 1 ||
      X509_STORE_CTX_set_default(check.get(),
                                 end == PeerEnd::kClient ? "ssl_client" : "ssl_server") != 1) {
    return absl::InternalError(TakeError());
  }
  if (now_s.has_value()) {
    X509_STORE_CTX_set_time(check.get(), 0, static_cast<time_t>(*now_s));
  } else {
    X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
  }
  const bool good = X509_verify_cert(check.get()) == 1;
  TakeError();
  if (good) return UriIn(shown.front().get());
  const X509* const wrong = X509_STORE_CTX_get_current_cert(check.get());
  return Refused(X509_STORE_CTX_get_error(check.get()),
                 wrong == nullptr ? shown.front().get() : wrong, now_s.value_or(0));
}

absl::StatusOr<std::string> AuthorityIn(const std::string& chain, const std::string& fingerprint) {
  const std::vector<CertificatePtr> shown = ReadCertificates(chain);
  for (const CertificatePtr& certificate : shown) {
    const std::string pem = WriteCertificate(certificate.get());
    const absl::StatusOr<std::string> found = FingerprintOf(pem);
    if (found.ok() && *found == fingerprint) return pem;
  }
  return absl::UnauthenticatedError("certificate was issued by another authority");
}

absl::StatusOr<int64_t> EndOf(const std::string& pem) {
  const std::vector<CertificatePtr> certificates = ReadCertificates(pem);
  std::tm end{};
  if (certificates.empty() ||
      ASN1_TIME_to_tm(X509_get0_notAfter(certificates.front().get()), &end) != 1) {
    return absl::InvalidArgumentError("no certificate");
  }
  return static_cast<int64_t>(::timegm(&end));
}

}  // namespace openefs::tls
