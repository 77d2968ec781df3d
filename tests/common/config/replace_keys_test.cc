#include "common/config/replace_keys.h"

#include <catch2/catch.hpp>

namespace openefs {

TEST_CASE("replacing keys keeps the other keys and the comments") {
  const std::string before =
      "# first\nrpc_listen: a:1\nhost: a\n\n# tuned\nread_leases: false  # why\r\n"
      "metadata_nodes:\n- id: 1\n  address: a:1\n# last";
  const std::map<std::string, std::string> lines = {
      {"advertise", "advertise: b\n"},
      {"api_listen", ""},
      {"calls_listen", "calls_listen: b:1\n"},
      {"host", ""},
      {"metadata_nodes", "metadata_nodes:\n  - {id: 1, address: \"b:1\"}\n"}};
  const std::string after = ReplaceConfigKeys(before, lines).value();
  CHECK(after ==
        "# first\ncalls_listen: b:1\n\n# tuned\nread_leases: false  # why\r\nadvertise: b\n"
        "metadata_nodes:\n  - {id: 1, address: \"b:1\"}\n# last\n");
  CHECK(ReplaceConfigKeys(after, lines).value() == after);
}

TEST_CASE("a key is replaced in any style of YAML, unless another one refers to it") {
  const std::map<std::string, std::string> lines = {{"az", "az: b\n"}};
  CHECK(ReplaceConfigKeys("host: h\naz: a\n", lines).value() == "host: h\naz: b\n");
  CHECK(ReplaceConfigKeys(R"({"az": "a", "host": "h"})", lines).value() == "az: b\nhost: h\n");
  CHECK(ReplaceConfigKeys("  az: a\n  host: h\n", lines).value() == "az: b\nhost: h\n");
  CHECK_FALSE(ReplaceConfigKeys("az: &zone a\nhost: *zone\n", lines).ok());
  CHECK_FALSE(ReplaceConfigKeys("- a\n", lines).ok());
}

}  // namespace openefs
