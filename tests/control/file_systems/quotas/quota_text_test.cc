#include "control/file_systems/quotas/quota_text.h"

#include <catch2/catch.hpp>

namespace openefs::control {
namespace {

TEST_CASE("quota limits: sizes and counts as people write them") {
  for (const char* text : {"10G", "10g", "10Gi", " 10 GiB\r\n", "10737418240", "10240.0M"})
    CHECK(ParseByteLimit(text).value() == int64_t{10} << 30);
  CHECK(ParseByteLimit("1.5TiB").value() == int64_t{3} << 39);
  CHECK(ParseByteLimit("2.3GB").value() == 2'300'000'000);
  CHECK(ParseByteLimit("1E").value() == int64_t{1} << 60);
  CHECK(ParseByteLimit("none").value() == 0);
  CHECK(ParseFileLimit("1.5M").value() == 1'500'000);
  CHECK_FALSE(ParseFileLimit("1MiB").ok());
  for (const char* text : {"", "G", ".", "-1", "1.2.3", "1,5G", "1e9", "10GG", "0.1", "2E", "nan",
                           "99999999999999999999"}) {
    INFO(text);
    CHECK(absl::IsInvalidArgument(ParseByteLimit(text).status()));
  }
}

TEST_CASE("quota ids: they parse back") {
  for (const char* text : {"file-system", "directory-281474976710657", "user-0", "group-100"})
    CHECK(QuotaIdText(ParseQuotaId(text).value_or(pb::QuotaId())) == text);
  for (const char* text : {"", "user-", "user--1", "user-group-1", "file-system-1"})
    CHECK_FALSE(ParseQuotaId(text).has_value());
}

}  // namespace
}  // namespace openefs::control
