// gRPC's threads encrypt and log until the process has ended, so both have to work for as long.
#include <openssl/evp.h>

#include <array>
#include <catch2/catch.hpp>
#include <cstdlib>

#include "common/calls/channel.h"
#include "common/log.h"
#include "tests/common/captured_log.h"

namespace openefs::calls {
namespace {

bool OpenSslWorks() {
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash;
  unsigned size = 0;
  return EVP_Digest("x", 1, hash.data(), &size, EVP_sha256(), nullptr) == 1 && size == 32;
}

bool LogWorks() {
  const CapturedLog log;
  Log(LogLevel::kError, "test.still_there", {});
  return log.Has("test.still_there");
}

bool checks_log_at_exit = false;

// Made before main, so it is gone after all that main has asked for at the end of the process.
const struct LastOfAll {
  ~LastOfAll() {
    if (!OpenSslWorks()) std::_Exit(3);
    if (checks_log_at_exit && !LogWorks()) std::_Exit(4);
  }
} last_of_all;

}  // namespace

TEST_CASE("calls: OpenSSL works until the process has ended") {
  const auto channel = MakeChannel("127.0.0.1:1");
  CHECK(OpenSslWorks());
}

TEST_CASE("calls: the log works until the process has ended") {
  CHECK(LogWorks());
  checks_log_at_exit = true;
}

}  // namespace openefs::calls
