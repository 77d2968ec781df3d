#include "common/crypto/sealing_key.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>

#include <memory>
#include <utility>

#include "common/check.h"
#include "common/crypto/openssl.h"
#include "common/random.h"

namespace openefs {
namespace {

// version | nonce | ciphertext | tag
constexpr char kVersion = 1;
constexpr size_t kNonceBytes = 12;
constexpr size_t kTagBytes = 16;
constexpr size_t kSecretAt = 1 + kNonceBytes;
static_assert(kSecretAt + kTagBytes == SealingKey::kOverheadBytes);

using Context = std::unique_ptr<EVP_CIPHER_CTX, tls::Free<EVP_CIPHER_CTX_free>>;

const unsigned char* Bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* Bytes(std::string& text, size_t at) {
  return reinterpret_cast<unsigned char*>(text.data() + at);
}

// With the nonce and what is only authenticated. `encrypt`: 1 or 0.
Context Begin(const std::string& key, std::string_view nonce, std::string_view context,
              int encrypt) {
  Context cipher(EVP_CIPHER_CTX_new());
  int ignored = 0;
  OPENEFS_CHECK(EVP_CipherInit_ex(cipher.get(), EVP_aes_256_gcm(), nullptr, Bytes(key),
                                  Bytes(nonce), encrypt) == 1);
  OPENEFS_CHECK(EVP_CipherUpdate(cipher.get(), nullptr, &ignored, Bytes(context),
                                 static_cast<int>(context.size())) == 1);
  return cipher;
}

absl::StatusOr<std::string> OpenWith(const std::string& key, std::string_view sealed,
                                     std::string_view context) {
  const absl::Status refused = absl::DataLossError("cannot decrypt the secret with this key");
  if (sealed.size() < kSecretAt + kTagBytes || sealed[0] != kVersion) return refused;
  const size_t size = sealed.size() - kSecretAt - kTagBytes;
  const Context cipher = Begin(key, sealed.substr(1, kNonceBytes), context, 0);
  std::string secret(size, '\0');
  std::string tag(sealed.substr(kSecretAt + size));
  int written = 0;
  OPENEFS_CHECK(EVP_CipherUpdate(cipher.get(), Bytes(secret, 0), &written,
                                 Bytes(sealed.substr(kSecretAt)), static_cast<int>(size)) == 1);
  OPENEFS_CHECK(EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_SET_TAG, kTagBytes, tag.data()) ==
                1);
  if (EVP_CipherFinal_ex(cipher.get(), Bytes(tag, 0), &written) != 1) return refused;
  return secret;
}

}  // namespace

SealingKey::SealingKey(std::string bytes, std::vector<std::string> older)
    : keys_(std::move(older)) {
  keys_.insert(keys_.begin(), std::move(bytes));
  for (const std::string& key : keys_) OPENEFS_CHECK(key.size() == kBytes);
}

SealingKey::~SealingKey() {
  for (std::string& key : keys_) OPENSSL_cleanse(key.data(), key.size());
}

std::string SealingKey::Seal(std::string_view secret, std::string_view context) const {
  const std::string nonce = SystemRandom::Get()->Bytes(kNonceBytes);
  const Context cipher = Begin(keys_.front(), nonce, context, 1);
  std::string sealed = kVersion + nonce;
  sealed.resize(kSecretAt + secret.size() + kTagBytes);
  int written = 0;
  OPENEFS_CHECK(EVP_CipherUpdate(cipher.get(), Bytes(sealed, kSecretAt), &written, Bytes(secret),
                                 static_cast<int>(secret.size())) == 1);
  unsigned char* const end = Bytes(sealed, kSecretAt + secret.size());
  OPENEFS_CHECK(EVP_CipherFinal_ex(cipher.get(), end, &written) == 1);
  OPENEFS_CHECK(EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_GET_TAG, kTagBytes, end) == 1);
  return sealed;
}

absl::StatusOr<std::string> SealingKey::Open(std::string_view sealed,
                                             std::string_view context) const {
  absl::StatusOr<std::string> secret = OpenWith(keys_.front(), sealed, context);
  for (size_t i = 1; i < keys_.size() && !secret.ok(); ++i) {
    secret = OpenWith(keys_[i], sealed, context);
  }
  return secret;
}

std::string SealingKey::Derive(std::string_view purpose, size_t bytes) const {
  const std::unique_ptr<EVP_PKEY_CTX, tls::Free<EVP_PKEY_CTX_free>> hkdf(
      EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, nullptr));
  std::string derived(bytes, '\0');
  size_t size = bytes;
  OPENEFS_CHECK(EVP_PKEY_derive_init(hkdf.get()) == 1 &&
                EVP_PKEY_CTX_set_hkdf_md(hkdf.get(), EVP_sha256()) == 1 &&
                EVP_PKEY_CTX_set1_hkdf_key(hkdf.get(), Bytes(keys_.front()),
                                           static_cast<int>(keys_.front().size())) == 1 &&
                EVP_PKEY_CTX_add1_hkdf_info(hkdf.get(), Bytes(purpose),
                                            static_cast<int>(purpose.size())) == 1 &&
                EVP_PKEY_derive(hkdf.get(), Bytes(derived, 0), &size) == 1 && size == bytes);
  return derived;
}

SealingKey SealingKey::Older() const {
  OPENEFS_CHECK(has_older());
  return SealingKey(keys_[1], {keys_.begin() + 2, keys_.end()});
}

bool SealingKey::NeedsOlder(std::string_view sealed, std::string_view context) const {
  return !OpenWith(keys_.front(), sealed, context).ok() && Open(sealed, context).ok();
}

}  // namespace openefs
