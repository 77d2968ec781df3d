// Whatever a client shows as its certificate is refused or understood.
#include <cstddef>
#include <cstdint>

#include "server/tls/client_certificate.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  // When the one of tests/server/tls/client_certificate_test.cc was made.
  constexpr int64_t kNow = 1'795'161'600;
  const std::string der(reinterpret_cast<const char*>(data), size);
  (void)openefs::tls::ReadClientCertificate(der, "us-east-1", kNow);
  return 0;
}
