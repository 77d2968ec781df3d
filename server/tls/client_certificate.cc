#include "server/tls/client_certificate.h"

#include <openssl/ec.h>
#include <openssl/x509.h>
#include <time.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "common/crypto/openssl.h"
#include "common/crypto/sha256.h"
#include "common/sigv4.h"
#include "common/tls/pem.h"
#include "server/tls/der.h"

namespace openefs::tls {
namespace {

// The extensions, by the last number of 1.3.6.1.4.1.4843.7.
constexpr char kExtensions[] = "1.3.6.1.4.1.4843.7.";
constexpr int kAccessPoint = 1;
constexpr int kSignature = 2;
constexpr int kFileSystem = 3;
constexpr int kClientInfo = 4;
constexpr int kAllExtensions[] = {kAccessPoint, kSignature, kFileSystem, kClientInfo};

// How long a signature holds (X-Amz-Expires), and how far ahead a client's clock may be.
constexpr int64_t kSignatureSeconds = 86'400;
constexpr int64_t kMaxSkewSeconds = 15 * 60;

constexpr size_t kMaxIdDigits = 40;
constexpr size_t kMaxAccessKeyBytes = 128;
constexpr size_t kMaxLoggedInfo = 100;

struct Signature {
  std::string access_key;
  std::string signature;
  std::string time;  // "20261120T080000Z"
  std::string session_token;
};

absl::Status Malformed(const std::string& what) { return absl::InvalidArgumentError(what); }
absl::Status Refused(const std::string& why) { return absl::UnauthenticatedError(why); }

absl::Status WrongExtension(int number) {
  return Malformed("extension " + std::string(kExtensions) + std::to_string(number) +
                   " of the certificate is not as efs-utils makes it");
}

// Empty if the certificate does not have it. One that is there twice is not readable.
absl::StatusOr<std::string> Extension(X509* certificate, int number) {
  const std::unique_ptr<ASN1_OBJECT, Free<ASN1_OBJECT_free>> id(
      OBJ_txt2obj((kExtensions + std::to_string(number)).c_str(), 1));
  const int at = X509_get_ext_by_OBJ(certificate, id.get(), -1);
  if (at < 0) return "";
  if (X509_get_ext_by_OBJ(certificate, id.get(), at) >= 0) return WrongExtension(number);
  const ASN1_OCTET_STRING* value = X509_EXTENSION_get_data(X509_get_ext(certificate, at));
  return std::string(reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
                     static_cast<size_t>(ASN1_STRING_length(value)));
}

// An extension that is one id; empty if it is not there.
absl::StatusOr<std::string> IdExtension(X509* certificate, int number, std::string_view prefix) {
  const absl::StatusOr<std::string> bytes = Extension(certificate, number);
  if (!bytes.ok() || bytes->empty()) return bytes;
  DerReader reader(*bytes);
  const auto id = reader.Take(kUtf8String);
  if (!id || !reader.empty() || !IsId(*id, prefix)) return WrongExtension(number);
  return std::string(*id);
}

// SEQUENCE { UTF8String, OCTET STRING, UTCTime, [0] UTF8String OPTIONAL }
absl::StatusOr<Signature> ReadSignature(const std::string& bytes) {
  DerReader outer(bytes);
  const auto sequence = outer.Take(kSequence);
  DerReader reader(sequence.value_or(""));
  const auto access_key = reader.Take(kUtf8String);
  const auto signature = reader.Take(kOctetString);
  const auto time = reader.Take(kUtcTime);
  const bool has_token = !reader.empty();
  DerReader tagged(has_token ? reader.Take(kExplicit0).value_or("") : "");
  const auto token = has_token ? tagged.Take(kUtf8String) : std::string_view();
  constexpr size_t kTimeBytes = 13;  // YYMMDDHHMMSSZ
  if (!access_key || !IsAccessKey(*access_key) || !signature || !time ||
      time->size() != kTimeBytes || !std::all_of(time->begin(), time->end(), absl::ascii_isalnum) ||
      !token || !outer.empty() || !reader.empty() || !tagged.empty()) {
    return WrongExtension(kSignature);
  }
  return Signature{std::string(*access_key), std::string(*signature),
                   "20" + std::string(time->substr(0, 6)) + "T" + std::string(time->substr(6)),
                   std::string(*token)};
}

// "amazon-efs-utils 3.2.0"; nothing depends on it, so it is taken as it is.
std::string ReadClientInfo(const std::string& bytes) {
  DerReader outer(bytes);
  DerReader reader(outer.Take(kSequence).value_or(""));
  std::string info;
  while (const auto text = reader.Take(kUtf8String)) {
    info.append(info.empty() ? "" : " ").append(*text);
  }
  return info.substr(0, kMaxLoggedInfo);
}

// Other programs have certificates, too, and show them to every server that asks for one.
bool SaysAnything(X509* certificate) {
  return std::any_of(std::begin(kAllExtensions), std::end(kAllExtensions), [&](int number) {
    const absl::StatusOr<std::string> value = Extension(certificate, number);
    return !value.ok() || !value->empty();
  });
}

absl::Status CheckDates(X509* certificate, int64_t now_s) {
  time_t now = now_s;
  if (X509_cmp_time(X509_get0_notBefore(certificate), &now) >= 0) {
    return Refused("the certificate is not valid yet: clocks of client and server differ");
  }
  if (X509_cmp_time(X509_get0_notAfter(certificate), &now) <= 0) {
    return Refused("the certificate has expired");
  }
  return absl::OkStatus();
}

absl::Status CheckSigningTime(const std::string& time, int64_t now_s) {
  tm parts{};
  const char* end = ::strptime(time.c_str(), "%Y%m%dT%H%M%SZ", &parts);
  if (end == nullptr || *end != '\0') return WrongExtension(kSignature);
  const int64_t signed_s = ::timegm(&parts);
  if (signed_s > now_s + kMaxSkewSeconds) return Refused("the signature is from the future");
  if (signed_s + kSignatureSeconds < now_s) return Refused("the signature is older than a day");
  return absl::OkStatus();
}

// What the certificate is bound to: nobody else can use the signature.
std::string PublicKeyHash(X509* certificate) {
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned int size = 0;
  X509_pubkey_digest(certificate, EVP_sha1(), reinterpret_cast<unsigned char*>(digest.data()),
                     &size);
  return absl::BytesToHexString(digest.substr(0, size));
}

// As Python's quote_plus.
std::string Quoted(const std::string& text) {
  constexpr char kDigits[] = "0123456789ABCDEF";
  std::string quoted;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isalnum(byte) || std::string_view("_.-~").find(c) != std::string_view::npos) {
      quoted += c;
    } else if (c == ' ') {
      quoted += '+';
    } else {
      quoted += {'%', kDigits[byte >> 4], kDigits[byte & 15]};
    }
  }
  return quoted;
}

// Its headers do not end in an empty line, as those of other requests do.
std::string CanonicalRequest(const Signature& signature, const SigningScope& scope,
                             const std::string& public_key_hash, const std::string& file_system) {
  std::string request = "GET\n/\nAction=Connect&PublicKeyHash=" + public_key_hash +
                        "&X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=" +
                        Quoted(signature.access_key + "/" + scope.Text()) +
                        "&X-Amz-Date=" + signature.time +
                        "&X-Amz-Expires=" + std::to_string(kSignatureSeconds);
  if (!signature.session_token.empty()) {
    request += "&X-Amz-Security-Token=" + Quoted(signature.session_token);
  }
  return request + "&X-Amz-SignedHeaders=host\nhost:" + file_system + "\nhost\n" + Sha256Hex("");
}

pb::SignedRequest RequestOf(X509* certificate, const Signature& signature,
                            const std::string& file_system, const std::string& region) {
  const SigningScope scope{signature.time.substr(0, 8), region, "elasticfilesystem"};
  pb::SignedRequest request;
  request.set_access_key(signature.access_key);
  request.set_region(region);
  request.set_time(signature.time);
  request.set_canonical_request(
      CanonicalRequest(signature, scope, PublicKeyHash(certificate), file_system));
  request.set_signature(signature.signature);
  return request;
}

bool AddExtension(X509* certificate, int number, const std::string& der) {
  const std::unique_ptr<ASN1_OBJECT, Free<ASN1_OBJECT_free>> id(
      OBJ_txt2obj((kExtensions + std::to_string(number)).c_str(), 1));
  const std::unique_ptr<ASN1_OCTET_STRING, Free<ASN1_OCTET_STRING_free>> value(
      ASN1_OCTET_STRING_new());
  if (id == nullptr || value == nullptr ||
      ASN1_OCTET_STRING_set(value.get(), reinterpret_cast<const unsigned char*>(der.data()),
                            static_cast<int>(der.size())) != 1) {
    return false;
  }
  const std::unique_ptr<X509_EXTENSION, Free<X509_EXTENSION_free>> extension(
      X509_EXTENSION_create_by_OBJ(nullptr, id.get(), 0, value.get()));
  return extension != nullptr && X509_add_ext(certificate, extension.get(), -1) == 1;
}

// The extension that ReadSignature reads, for a certificate that has its public key.
std::string WriteSignature(X509* certificate, const MountRequest& mount, int64_t now_s) {
  const time_t now = now_s;
  tm parts{};
  char time[sizeof "20261120T080000Z"] = {};
  (void)::strftime(time, sizeof time, "%Y%m%dT%H%M%SZ", ::gmtime_r(&now, &parts));
  const Signature unsigned_yet{mount.access_key, "", time, ""};
  const SigningScope scope{unsigned_yet.time.substr(0, 8), mount.region, "elasticfilesystem"};
  const std::string signature = SignSigv4(
      mount.secret, scope, time,
      CanonicalRequest(unsigned_yet, scope, PublicKeyHash(certificate), mount.file_system));
  const std::string utc_time = scope.date.substr(2) + unsigned_yet.time.substr(9);
  return DerElement(kSequence, DerElement(kUtf8String, mount.access_key) +
                                   DerElement(kOctetString, signature) +
                                   DerElement(kUtcTime, utc_time));
}

}  // namespace

// "fs-" or "fsap-", and hex digits.
bool IsId(std::string_view text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return !text.empty() && text.size() <= kMaxIdDigits &&
         text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

// What efs-utils takes for the id of an access key, too. It gets into the log.
bool IsAccessKey(std::string_view text) {
  return !text.empty() && text.size() <= kMaxAccessKeyBytes &&
         std::all_of(text.begin(), text.end(), absl::ascii_isalnum);
}

absl::StatusOr<Credential> MakeClientCertificate(const MountRequest& mount, int64_t now_s) {
  static constexpr unsigned char kName[] = "openefs relay";
  const KeyPtr key(EVP_EC_gen("P-256"));
  const CertificatePtr certificate(X509_new());
  X509* const own = certificate.get();
  const bool made =
      key != nullptr && own != nullptr && X509_set_version(own, X509_VERSION_3) == 1 &&
      ASN1_INTEGER_set(X509_get_serialNumber(own), 1) == 1 &&
      ASN1_TIME_set(X509_getm_notBefore(own), now_s - kMaxSkewSeconds) != nullptr &&
      ASN1_TIME_set(X509_getm_notAfter(own), now_s + kSignatureSeconds) != nullptr &&
      X509_NAME_add_entry_by_txt(X509_get_subject_name(own), "CN", MBSTRING_UTF8, kName, -1, -1,
                                 0) == 1 &&
      X509_set_issuer_name(own, X509_get_subject_name(own)) == 1 &&
      X509_set_pubkey(own, key.get()) == 1 &&
      AddExtension(own, kFileSystem, DerElement(kUtf8String, mount.file_system)) &&
      (mount.access_point.empty() ||
       AddExtension(own, kAccessPoint, DerElement(kUtf8String, mount.access_point))) &&
      AddExtension(own, kSignature, WriteSignature(own, mount, now_s)) &&
      X509_sign(own, key.get(), EVP_sha256()) != 0;
  if (!made) return absl::InternalError("cannot create a client certificate: " + TakeError());
  return Credential{WriteCertificate(own), WriteKey(key.get())};
}

absl::StatusOr<ClientClaim> ReadClientCertificate(const std::string& der, const std::string& region,
                                                  int64_t now_s) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
  const CertificatePtr certificate(d2i_X509(nullptr, &bytes, static_cast<long>(der.size())));
  if (certificate == nullptr) return Malformed("the certificate is not readable: " + TakeError());
  if (!SaysAnything(certificate.get())) return ClientClaim{};
  if (absl::Status dates = CheckDates(certificate.get(), now_s); !dates.ok()) return dates;

  const auto file_system = IdExtension(certificate.get(), kFileSystem, "fs-");
  if (!file_system.ok()) return file_system.status();
  if (file_system->empty()) return Malformed("the certificate names no file system");
  const auto access_point = IdExtension(certificate.get(), kAccessPoint, "fsap-");
  if (!access_point.ok()) return access_point.status();
  const auto info = Extension(certificate.get(), kClientInfo);
  ClientClaim claim{*file_system, *access_point, ReadClientInfo(info.value_or(""))};

  const auto signature_bytes = Extension(certificate.get(), kSignature);
  if (!signature_bytes.ok()) return signature_bytes.status();
  if (signature_bytes->empty()) return claim;  // mounted without the option `iam`
  const absl::StatusOr<Signature> signature = ReadSignature(*signature_bytes);
  if (!signature.ok()) return signature.status();
  if (absl::Status fresh = CheckSigningTime(signature->time, now_s); !fresh.ok()) return fresh;
  claim.signed_request = RequestOf(certificate.get(), *signature, *file_system, region);
  return claim;
}

}  // namespace openefs::tls
