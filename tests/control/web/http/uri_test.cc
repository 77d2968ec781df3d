#include "control/web/http/uri.h"

#include <catch2/catch.hpp>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_format.h"

namespace openefs::control {

TEST_CASE("percent-encoding escapes every byte except the unreserved and the kept ones") {
  for (int byte = 0; byte < 256; ++byte) {
    CAPTURE(byte);
    const std::string text(1, static_cast<char>(byte));
    const bool unreserved = absl::ascii_isalnum(byte) || text.find_first_of("-._~") == 0;
    const std::string encoded = unreserved ? text : absl::StrFormat("%%%02X", byte);
    CHECK(PercentEncode(text) == encoded);
    CHECK(PercentEncode(text, "/") == (byte == '/' ? text : encoded));
    CHECK(PercentDecode(encoded) == text);
    CHECK(PercentDecode(absl::StrFormat("a%%%02xb", byte)) == "a" + text + "b");
    CHECK((PercentDecode(text) == text) == (byte != '%'));
    CHECK(PercentDecode("%4" + text).has_value() == absl::ascii_isxdigit(byte));
  }
}

TEST_CASE("forms may have unescaped characters but no broken escapes") {
  CHECK(ParsePairs("a=1+2%2B&&b&c=[x y]=") == Pairs{{"a", "1 2+"}, {"b", ""}, {"c", "[x y]="}});
  for (const char* broken : {"%", "a=%4", "a=%41%", "a=%g1", "%%41=b"}) {
    CAPTURE(broken);
    CHECK_FALSE(ParsePairs(broken).has_value());
  }
}

}  // namespace openefs::control
