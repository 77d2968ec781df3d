#include "control/api/protocol/cbor.h"

#include <boost/json/parse.hpp>
#include <catch2/catch.hpp>
#include <random>
#include <string>

#include "common/hex.h"

namespace openefs::control {
namespace {

// A map with the one member "a".
std::string CborMapOf(const std::string& value_hex) { return HexToBytes("a16161" + value_hex); }

TEST_CASE("cbor: definite and indefinite items become JSON") {
  const auto [hex, expected] = GENERATE(table<std::string, std::string>({
      {"1903e8", "1000"},
      {"3863", "-100.0"},
      {"f93e00", "1.5"},
      {"c11a514b67b0", "1363896240"},
      {"c1fb41d452d9ec200000", "1363896240.5"},
      {"83f5f6f7", "[true, null, null]"},
      {"9f0180ff", "[1, []]"},
      {"bf61627f6178627979ffff", R"({"b": "xyy"})"},
  }));
  CAPTURE(hex);
  const auto decoded = DecodeCbor(CborMapOf(hex));
  REQUIRE(decoded.ok());
  CHECK(decoded->at("a") == boost::json::parse(expected));
}

TEST_CASE("cbor: malformed items and huge announced lengths are refused") {
  const std::string hex =
      GENERATE("", "ff", "81ff", "9f01", "0101", "a10101", "bf6162ff", "7f01ff", "4100", "c160",
               "c200", "7affffffff", "7bffffffffffffffff", "7bfffffffffffffff7",
               "9bffffffffffffffff", "bb8000000000000000");
  CAPTURE(hex);
  CHECK(absl::IsInvalidArgument(DecodeCbor(CborMapOf(hex)).status()));
}

TEST_CASE("cbor: nesting is bounded") {
  CHECK_FALSE(DecodeCbor(CborMapOf("") + std::string(100'000, '\x81') + '\x01').ok());
}

TEST_CASE("cbor: what is decoded from damaged bytes survives a round trip") {
  const std::string valid =
      EncodeCbor(boost::json::parse(R"({"Timestamps": [1, 2], "a": {"b": [true, null, "text"]}})")
                     .as_object());
  std::mt19937 random(1);
  for (int i = 0; i < 5'000; ++i) {
    std::string bytes = valid;
    bytes[random() % bytes.size()] = static_cast<char>(random());
    const auto decoded = DecodeCbor(bytes);
    if (!decoded.ok()) continue;
    const std::string encoded = EncodeCbor(*decoded);
    REQUIRE(EncodeCbor(DecodeCbor(encoded).value()) == encoded);
  }
}

}  // namespace
}  // namespace openefs::control
