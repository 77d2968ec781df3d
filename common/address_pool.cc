#include "common/address_pool.h"

#include <arpa/inet.h>

#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"

#include "common/ip_range.h"

namespace openefs {
namespace {

constexpr int kAddressBits = 32;

// As in a VPC the first four addresses (the network, its router and name server, one to spare) and
// the last are nobody's.
constexpr uint32_t kFirst = 4;
constexpr uint32_t kLast = 1;

// Front-ends themselves listen on low addresses, such as 127.1.0.1. Where there is plenty of room
// mount targets begin behind all that a host's configuration may name.
constexpr uint32_t kFirstOfMany = 256;
constexpr uint64_t kMany = 512;

std::optional<uint32_t> Parse(const std::string& address) {
  in_addr parsed;
  if (::inet_pton(AF_INET, address.c_str(), &parsed) != 1) return std::nullopt;
  return ntohl(parsed.s_addr);
}

std::string Print(uint32_t address) {
  const in_addr printed{htonl(address)};
  char text[INET_ADDRSTRLEN];
  ::inet_ntop(AF_INET, &printed, text, sizeof text);
  return text;
}

}  // namespace

AddressPool::AddressPool(const std::string& cidr) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(cidr, absl::MaxSplits('/', 1));
  const std::optional<uint32_t> base = Parse(parts.first);
  int bits = 0;
  if (!base || !absl::SimpleAtoi(parts.second, &bits) || bits < 1 || bits > kAddressBits) return;
  const uint64_t all = uint64_t{1} << (kAddressBits - bits);
  const uint32_t skipped = all >= kMany ? kFirstOfMany : kFirst;
  if (all <= skipped + kLast) return;
  first_ = (*base & ~static_cast<uint32_t>(all - 1)) + skipped;
  size_ = static_cast<uint32_t>(all - skipped - kLast);
}

std::string AddressPool::At(uint64_t index) const {
  return Print(first_ + static_cast<uint32_t>(index % size_));
}

bool AddressPool::Contains(const std::string& address) const {
  const std::optional<uint32_t> parsed = Parse(address);
  return parsed && *parsed >= first_ && *parsed - first_ < size_;
}

bool AddressPool::IsWithin(const std::string& network) const {
  const auto range = IpRange::Parse(network);
  return size_ > 0 && range && range->Contains(At(0)) && range->Contains(At(size_ - 1));
}

}  // namespace openefs
