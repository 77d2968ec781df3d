#include "common/text.h"

#include <google/protobuf/stubs/common.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <catch2/catch.hpp>
#include <random>
#include <string>

#include "common/log.h"
#include "tests/common/captured_log.h"

namespace openefs {

TEST_CASE("unprintable characters are escaped and all others are kept", "[text]") {
  CHECK(EscapeUnprintable("a\x1b[2J\r\n\t\x7f") == R"(a\x1b[2J\r\n\t\x7f)");
  CHECK(EscapeUnprintable(std::string(1, '\0')) == R"(\x00)");
  CHECK(EscapeUnprintable("\u009b\u061c\u200f\u2028\u202e\u202c\u2066\u2069") ==
        R"(\u009b\u061c\u200f\u2028\u202e\u202c\u2066\u2069)");
  CHECK(EscapeUnprintable("j\xf6rg \xc0\x9b \xe2\x80") == R"(j\xf6rg \xc0\x9b \xe2\x80)");
  const std::string plain = "j\u00f6rg \u05d0 \u65e5 \U0001f469\u200d\U0001f4bb a\\b";
  CHECK(EscapeUnprintable(plain) == plain);
}

TEST_CASE("text is repaired and truncated at a character boundary", "[text]") {
  CHECK(ToValidUtf8("j\xf6rg") == "j\ufffdrg");
  CHECK(ToValidUtf8("j\u00f6rg", 2) == "j");
  CHECK(ToValidUtf8("j\u00f6rg", 3) == "j\u00f6");
}

TEST_CASE("validation agrees with protobuf, and escaped JSON keeps its values", "[text]") {
  // The edges of overlong forms, surrogates and the last plane.
  const std::string bytes =
      "a\"\\\x1b\x7f\x80\x8f\x90\x9f\xa0\xae\xbf\xc0\xc2\xe0\xe2\xed\xef\xf0\xf4\xf5";
  std::mt19937 random(1);
  for (int i = 0; i < 20'000; ++i) {
    std::string text(1 + random() % 4, ' ');
    for (char& c : text) c = bytes[random() % bytes.size()];
    INFO(EscapeUnprintable(text));
    REQUIRE(IsValidUtf8(text) == google::protobuf::internal::IsStructurallyValidUTF8(text));
    const std::string escaped =
        EscapeUnprintableInJson(boost::json::serialize(boost::json::string_view(text)));
    REQUIRE(EscapeUnprintable(escaped) == escaped);
    REQUIRE(std::string(boost::json::parse(escaped).as_string()) == ToValidUtf8(text));
  }
}

TEST_CASE("a logged value cannot forge a line or control a terminal", "[text]") {
  const CapturedLog log;
  Log(LogLevel::kError, "common.text",
      {{"a", "\x1b[2J\u200f\xf6"}, {"b", "x\"\n\\n"}, {"c", "j\u00f6rg"}, {"d", ""}});
  CHECK(log.Has(R"(common.text a="\x1b[2J\u200f\xf6" b="x\"\n\\n" )"
                "c=j\u00f6rg d=\"\"\n"));
}

}  // namespace openefs
