#include "tests/server/support/efs_certificate.h"

#include <openssl/conf.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "common/check.h"
#include "common/crypto/openssl.h"
#include "common/crypto/sha256.h"
#include "common/sigv4.h"

namespace openefs::testing {
namespace {

using tls::Free;

std::string Time(int64_t unix_s, const char* format) {
  const time_t time = unix_s;
  tm parts{};
  char text[32];
  ::gmtime_r(&time, &parts);
  return {text, ::strftime(text, sizeof text, format, &parts)};
}

std::string KeyHash(X509* certificate) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned int size = 0;
  OPENEFS_CHECK(X509_pubkey_digest(certificate, EVP_sha1(), digest, &size) == 1);
  return absl::BytesToHexString({reinterpret_cast<char*>(digest), size});
}

std::string Sign(const EfsMount& mount, const std::string& key_hash, int64_t signed_s) {
  const std::string time = Time(signed_s, "%Y%m%dT%H%M%SZ");
  const SigningScope scope{time.substr(0, 8), mount.region, "elasticfilesystem"};
  const auto quoted = [](const std::string& text) {
    return absl::StrReplaceAll(text, {{"/", "%2F"}, {"+", "%2B"}, {"=", "%3D"}});
  };
  std::string request = "GET\n/\nAction=Connect&PublicKeyHash=" + key_hash +
                        "&X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=" +
                        quoted(mount.access_key + "/" + scope.Text()) + "&X-Amz-Date=" + time +
                        "&X-Amz-Expires=86400";
  if (!mount.session_token.empty()) {
    request += "&X-Amz-Security-Token=" + quoted(mount.session_token);
  }
  request += "&X-Amz-SignedHeaders=host\nhost:" + mount.file_system + "\nhost\n" + Sha256Hex("");
  return SignSigv4(mount.secret, scope, time, request);
}

std::string Configuration(const EfsMount& mount, const std::string& key_hash) {
  const int64_t signed_s = mount.signed_s == 0 ? mount.now_s : mount.signed_s;
  std::string extensions = "subjectKeyIdentifier = hash\n";
  if (!mount.access_point.empty()) {
    extensions += "1.3.6.1.4.1.4843.7.1 = ASN1:UTF8String:" + mount.access_point + "\n";
  }
  if (!mount.access_key.empty()) {
    extensions += "1.3.6.1.4.1.4843.7.2 = ASN1:SEQUENCE:efs_client_auth\n";
  }
  extensions += "1.3.6.1.4.1.4843.7.3 = ASN1:UTF8String:" + mount.file_system + "\n";
  extensions += "1.3.6.1.4.1.4843.7.4 = ASN1:SEQUENCE:efs_client_info\n";
  std::string auth = "accessKeyId = UTF8String:" + mount.access_key +
                     "\nsignature = OCTETSTRING:" + Sign(mount, key_hash, signed_s) +
                     "\nsigv4DateTime = UTCTIME:" + Time(signed_s, "%y%m%d%H%M%SZ") + "\n";
  if (!mount.session_token.empty()) {
    auth += "sessionToken = EXPLICIT:0,UTF8String:" + mount.session_token + "\n";
  }
  return "[ v3_ca ]\n" + (mount.extensions.empty() ? extensions : mount.extensions) +
         "\n[ efs_client_auth ]\n" + auth +
         "[ efs_client_info ]\nsource = UTF8String:test\nefs_utils_version = UTF8String:3.2.0\n";
}

void AddExtensions(X509* certificate, const std::string& configuration) {
  const tls::BioPtr text(BIO_new_mem_buf(configuration.data(), -1));
  const std::unique_ptr<CONF, Free<NCONF_free>> parsed(NCONF_new(nullptr));
  OPENEFS_CHECK(NCONF_load_bio(parsed.get(), text.get(), nullptr) == 1);
  X509V3_CTX context;
  X509V3_set_ctx(&context, certificate, certificate, nullptr, nullptr, 0);
  X509V3_set_nconf(&context, parsed.get());
  OPENEFS_CHECK(X509V3_EXT_add_nconf(parsed.get(), &context, "v3_ca", certificate) == 1);
}

std::string Text(BIO* memory) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(memory, &data);
  return {data, static_cast<size_t>(size)};
}

}  // namespace

tls::Credential MakeEfsCertificate(const EfsMount& mount) {
  // efs-utils has RSA keys, which take a second to make.
  const tls::KeyPtr key(EVP_EC_gen("P-256"));
  const tls::CertificatePtr certificate(X509_new());
  X509* const own = certificate.get();
  X509_set_version(own, X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(own), 0);
  ASN1_TIME_set(X509_getm_notBefore(own), mount.now_s - 15 * 60);
  ASN1_TIME_set(X509_getm_notAfter(own), mount.now_s + 3 * 3600);
  X509_set_pubkey(own, key.get());
  AddExtensions(own, Configuration(mount, KeyHash(own)));
  OPENEFS_CHECK(X509_sign(own, key.get(), EVP_sha256()) > 0);

  const tls::BioPtr certificate_pem(BIO_new(BIO_s_mem()));
  const tls::BioPtr key_pem(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(certificate_pem.get(), own);
  PEM_write_bio_PrivateKey(key_pem.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  return {Text(certificate_pem.get()), Text(key_pem.get())};
}

}  // namespace openefs::testing
