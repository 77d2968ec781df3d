#include "replication/node/snapshot/sha256.h"

#include <openssl/evp.h>

#include "common/check.h"

namespace openefs::replication {

Sha256::Sha256() : context_(EVP_MD_CTX_new(), &EVP_MD_CTX_free) {
  OPENEFS_CHECK(EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) == 1);
}

void Sha256::Add(std::string_view bytes) {
  OPENEFS_CHECK(EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1);
}

std::string Sha256::Finish() {
  std::string digest(32, '\0');
  unsigned int size = 0;
  OPENEFS_CHECK(EVP_DigestFinal_ex(context_.get(), reinterpret_cast<unsigned char*>(digest.data()),
                                   &size) == 1);
  OPENEFS_CHECK(size == digest.size());
  return digest;
}

}  // namespace openefs::replication
