#include "server/rpc/proxy_header.h"

#include <algorithm>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

namespace openefs::rpc {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kSignature = "\r\n\r\n\0\r\nQUIT\n"sv;
constexpr size_t kCommandAt = 12;
constexpr size_t kFamilyAt = 13;
constexpr size_t kLengthAt = 14;

constexpr uint8_t kVersion = 2;
constexpr uint8_t kLocal = 0;  // commands
constexpr uint8_t kProxy = 1;
constexpr uint8_t kTcp4 = 0x11;  // families
constexpr uint8_t kTcp6 = 0x21;

// Behind the addresses there may be names, ids and certificates in a few hundred bytes, which mean
// nothing to us.
constexpr size_t kMaxRestBytes = 4'096;

uint8_t ByteAt(std::string_view bytes, size_t at) { return static_cast<uint8_t>(bytes[at]); }

template <typename Address>
absl::StatusOr<std::optional<ProxiedAddresses>> ReadAddresses(std::string_view rest) {
  typename Address::bytes_type client;
  typename Address::bytes_type destination;
  constexpr size_t kPorts = 2 * sizeof(uint16_t);
  if (rest.size() < client.size() + destination.size() + kPorts) {
    return absl::InvalidArgumentError("its addresses are truncated");
  }
  std::copy_n(rest.begin(), client.size(), client.begin());
  std::copy_n(rest.begin() + client.size(), destination.size(), destination.begin());
  const size_t port_at = client.size() + destination.size();
  const auto port = static_cast<uint16_t>(ByteAt(rest, port_at) << 8 | ByteAt(rest, port_at + 1));
  return ProxiedAddresses{Address(client), Address(destination), port};
}

}  // namespace

absl::StatusOr<size_t> ProxyRestBytes(std::string_view start) {
  if (start.size() != kProxyStartBytes || !start.starts_with(kSignature)) {
    return absl::InvalidArgumentError("it begins without a PROXY header of version 2");
  }
  if (ByteAt(start, kCommandAt) >> 4 != kVersion) {
    return absl::InvalidArgumentError("its PROXY header is not of version 2");
  }
  const size_t bytes = size_t{ByteAt(start, kLengthAt)} << 8 | ByteAt(start, kLengthAt + 1);
  if (bytes <= kMaxRestBytes) return bytes;
  return absl::InvalidArgumentError(absl::StrCat("its PROXY header has ", bytes, " bytes"));
}

absl::StatusOr<std::optional<ProxiedAddresses>> DecodeProxyHeader(std::string_view start,
                                                                  std::string_view rest) {
  const uint8_t command = ByteAt(start, kCommandAt) & 0xf;
  if (command == kLocal) return std::nullopt;
  if (command != kProxy) return absl::InvalidArgumentError("its PROXY header has a wrong command");
  switch (ByteAt(start, kFamilyAt)) {
    case kTcp4:
      return ReadAddresses<boost::asio::ip::address_v4>(rest);
    case kTcp6:
      return ReadAddresses<boost::asio::ip::address_v6>(rest);
    default:
      // The protocol would allow to take the balancer for the client, who would then have the
      // balancer's rights.
      return absl::InvalidArgumentError("its PROXY header names no client that came by TCP");
  }
}

}  // namespace openefs::rpc
