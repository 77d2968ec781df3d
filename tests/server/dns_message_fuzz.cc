// Any DNS message is dropped, or gets a response with its id that fits into one datagram.
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "server/dns/message.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using openefs::dns::Resolution;
  const std::string_view query(reinterpret_cast<const char*>(data), size);
  const auto resolve = [data](const std::string&, const std::string&) {
    const auto kind = static_cast<Resolution::Kind>(data[0] % (Resolution::kUnavailable + 1));
    return Resolution{kind, "efs.region.example.", "10.0.1.140"};
  };
  const std::string response = openefs::dns::Respond(query, "10.0.1.7", resolve);
  OPENEFS_CHECK(response.empty() || response.starts_with(query.substr(0, 2)));
  OPENEFS_CHECK(response.size() <= 512);
  return 0;
}
