#include "common/sigv4.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "absl/strings/escaping.h"
#include "common/check.h"

namespace openefs {
namespace {

constexpr char kAlgorithm[] = "AWS4-HMAC-SHA256";
constexpr char kTermination[] = "aws4_request";

std::string Hex(const std::string& bytes) { return absl::BytesToHexString(bytes); }

const unsigned char* Unsigned(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

std::string HmacSha256(std::string_view key, std::string_view message) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  OPENEFS_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), Unsigned(message),
                     message.size(), reinterpret_cast<unsigned char*>(digest.data()),
                     nullptr) != nullptr);
  return digest;
}

}  // namespace

std::string SigningScope::Text() const {
  return date + "/" + region + "/" + service + "/" + kTermination;
}

std::string SignSigv4(std::string_view secret, const SigningScope& scope, std::string_view time,
                      std::string_view canonical_request) {
  std::string key = std::string("AWS4").append(secret);
  for (const std::string_view part :
       {std::string_view(scope.date), std::string_view(scope.region),
        std::string_view(scope.service), std::string_view(kTermination)}) {
    key = HmacSha256(key, part);
  }
  std::string digest(SHA256_DIGEST_LENGTH, '\0');  // common/crypto lies above this folder
  SHA256(Unsigned(canonical_request), canonical_request.size(),
         reinterpret_cast<unsigned char*>(digest.data()));
  const std::string to_sign =
      std::string(kAlgorithm) + "\n" + std::string(time) + "\n" + scope.Text() + "\n" + Hex(digest);
  return Hex(HmacSha256(key, to_sign));
}

bool SameSignature(std::string_view one, std::string_view other) {
  return one.size() == other.size() && CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
}

}  // namespace openefs
