#include "server/dns/message.h"

#include <arpa/inet.h>
#include <stdbool.h>  // before ldns, which would otherwise redefine bool

#include <ldns/ldns.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace openefs::dns {
namespace {

// Short, so that new mounts avoid a dead zone and find a new file system quickly.
constexpr uint32_t kAddressTtlSeconds = 5;
constexpr uint32_t kNegativeTtlSeconds = 1;

constexpr uint16_t kEdnsPayloadBytes = 1232;
constexpr uint8_t kBadVersionHighBits = 1;  // of the extended code BADVERS, 16

// Offsets in the client subnet option, from its code on (RFC 7871 6).
constexpr size_t kOptionLengthAt = 2;
constexpr size_t kOptionDataAt = 4;
constexpr size_t kSourcePrefixAt = 6;
constexpr size_t kScopePrefixAt = 7;
constexpr size_t kSubnetAddressAt = 8;

using Octets = std::span<const uint8_t>;
using Packet = std::unique_ptr<ldns_pkt, decltype(&ldns_pkt_free)>;
template <typename T>
using Malloced = std::unique_ptr<T, decltype(&std::free)>;

// Null if it is malformed. The counts are checked first, because ldns leaks memory on messages with
// several TSIG records.
Packet ParseQuery(const uint8_t* wire, size_t size) {
  const bool is_plain = LDNS_QDCOUNT(wire) == 1 && LDNS_ANCOUNT(wire) == 0 &&
                        LDNS_NSCOUNT(wire) == 0 && LDNS_ARCOUNT(wire) <= 1;
  ldns_pkt* query = nullptr;
  const bool parsed = is_plain && ldns_wire2pkt(&query, wire, size) == LDNS_STATUS_OK;
  return {parsed ? query : nullptr, &ldns_pkt_free};
}

// Empty if the query has none.
Octets FindSubnetOption(const ldns_pkt* query) {
  const ldns_rdf* data = ldns_pkt_edns_data(query);
  if (data == nullptr) return {};
  for (Octets rest(ldns_rdf_data(data), ldns_rdf_size(data)); rest.size() >= kOptionDataAt;) {
    const size_t size =
        std::min(rest.size(), kOptionDataAt + ldns_read_uint16(&rest[kOptionLengthAt]));
    if (ldns_read_uint16(rest.data()) == LDNS_EDNS_CLIENT_SUBNET) return rest.first(size);
    rest = rest.subspan(size);
  }
  return {};
}

// The client that a forwarder names in the option, or else `peer`. Unset: the option is malformed.
std::optional<std::string> ClientAddress(Octets option, const std::string& peer) {
  if (option.empty()) return peer;
  if (option.size() < kSubnetAddressAt) return std::nullopt;
  const uint16_t family = ldns_read_uint16(&option[kOptionDataAt]);
  const size_t max_bytes = family == 1 ? sizeof(in_addr) : family == 2 ? sizeof(in6_addr) : 0;
  const Octets prefix = option.subspan(kSubnetAddressAt);
  if (option.size() != kOptionDataAt + ldns_read_uint16(&option[kOptionLengthAt]) ||
      prefix.size() != (option[kSourcePrefixAt] + 7u) / 8 || prefix.size() > max_bytes) {
    return std::nullopt;
  }
  if (prefix.empty()) return peer;
  std::array<uint8_t, sizeof(in6_addr)> address{};
  std::ranges::copy(prefix, address.begin());
  char text[INET6_ADDRSTRLEN] = {};
  ::inet_ntop(family == 1 ? AF_INET : AF_INET6, address.data(), text, sizeof text);
  // A forwarder that asks for a program on its own host is in the same zone.
  const std::string client = text;
  return client.starts_with("127.") || client == "::1" ? peer : client;
}

// Tells the forwarder to cache the answer for this subnet only.
void EchoSubnetOption(Octets option, ldns_pkt* response) {
  std::vector<uint8_t> echo(option.begin(), option.end());
  echo[kScopePrefixAt] = echo[kSourcePrefixAt];
  ldns_pkt_set_edns_data(response,
                         ldns_rdf_new_frm_data(LDNS_RDF_TYPE_UNKNOWN, echo.size(), echo.data()));
}

// `text` is a line of a zone file.
bool AddResourceRecord(const std::string& text, ldns_pkt_section section, ldns_pkt* response) {
  ldns_rr* record = nullptr;
  return ldns_rr_new_frm_str(&record, text.c_str(), 0, nullptr, nullptr) == LDNS_STATUS_OK &&
         ldns_pkt_push_rr(response, section, record);
}

ldns_pkt_rcode AnswerQuestion(const ldns_rr* question, const std::string& client,
                              const Resolver& resolve, ldns_pkt* response) {
  const ldns_rr_type type = ldns_rr_get_type(question);
  const bool is_transfer = type == LDNS_RR_TYPE_AXFR || type == LDNS_RR_TYPE_IXFR;
  if (ldns_rr_get_class(question) != LDNS_RR_CLASS_IN || is_transfer) return LDNS_RCODE_REFUSED;
  const Malloced<char> name(ldns_rdf2str(ldns_rr_owner(question)), &std::free);
  if (name == nullptr) return LDNS_RCODE_FORMERR;
  const Resolution found = resolve(absl::AsciiStrToLower(name.get()), client);
  if (found.kind == Resolution::kOtherDomain) return LDNS_RCODE_REFUSED;
  if (found.kind == Resolution::kUnavailable) return LDNS_RCODE_SERVFAIL;

  const auto asks_for = [type](ldns_rr_type ours) {
    return type == ours || type == LDNS_RR_TYPE_ANY;
  };
  // A negative answer has the SOA record in its authority section (RFC 2308 3).
  std::string record = absl::StrCat(found.domain, " ", kNegativeTtlSeconds, " IN SOA ",
                                    found.domain, " . 1 3600 600 86400 ", kNegativeTtlSeconds);
  ldns_pkt_section section = LDNS_SECTION_AUTHORITY;
  if (!found.address.empty() && asks_for(LDNS_RR_TYPE_A)) {
    record = absl::StrCat(name.get(), " ", kAddressTtlSeconds, " IN A ", found.address);
    section = LDNS_SECTION_ANSWER;
  } else if (!found.ipv6_address.empty() && asks_for(LDNS_RR_TYPE_AAAA)) {
    record = absl::StrCat(name.get(), " ", kAddressTtlSeconds, " IN AAAA ", found.ipv6_address);
    section = LDNS_SECTION_ANSWER;
  } else if (found.kind == Resolution::kApex && asks_for(LDNS_RR_TYPE_SOA)) {
    section = LDNS_SECTION_ANSWER;
  }
  if (!AddResourceRecord(record, section, response)) return LDNS_RCODE_SERVFAIL;
  ldns_pkt_set_aa(response, true);
  return found.kind == Resolution::kNoSuchName ? LDNS_RCODE_NXDOMAIN : LDNS_RCODE_NOERROR;
}

ldns_pkt_rcode AnswerQuery(const uint8_t* wire, size_t size, const std::string& peer,
                           const Resolver& resolve, ldns_pkt* response) {
  if (LDNS_OPCODE_WIRE(wire) != LDNS_PACKET_QUERY) return LDNS_RCODE_NOTIMPL;
  const Packet query = ParseQuery(wire, size);
  if (query == nullptr) return LDNS_RCODE_FORMERR;
  const ldns_rr* question = ldns_rr_list_rr(ldns_pkt_question(query.get()), 0);
  ldns_pkt_push_rr(response, LDNS_SECTION_QUESTION, ldns_rr_clone(question));
  if (ldns_pkt_edns(query.get())) {
    ldns_pkt_set_edns_udp_size(response, kEdnsPayloadBytes);
    ldns_pkt_set_edns_do(response, ldns_pkt_edns_do(query.get()));
  }
  if (ldns_pkt_edns_version(query.get()) != 0) {
    ldns_pkt_set_edns_extended_rcode(response, kBadVersionHighBits);
    return LDNS_RCODE_NOERROR;
  }
  const Octets subnet = FindSubnetOption(query.get());
  const std::optional<std::string> client = ClientAddress(subnet, peer);
  if (!client.has_value()) return LDNS_RCODE_FORMERR;
  if (!subnet.empty()) EchoSubnetOption(subnet, response);
  return AnswerQuestion(question, *client, resolve, response);
}

}  // namespace

std::string Respond(std::string_view message, const std::string& peer, const Resolver& resolve) {
  const auto* wire = reinterpret_cast<const uint8_t*>(message.data());
  // Answering a response could start an endless exchange between two servers.
  if (message.size() < LDNS_HEADER_SIZE || LDNS_QR_WIRE(wire) != 0) return "";
  const Packet response(ldns_pkt_new(), &ldns_pkt_free);
  ldns_pkt_set_id(response.get(), LDNS_ID_WIRE(wire));
  ldns_pkt_set_qr(response.get(), true);
  ldns_pkt_set_rd(response.get(), LDNS_RD_WIRE(wire) != 0);
  ldns_pkt_set_rcode(response.get(),
                     AnswerQuery(wire, message.size(), peer, resolve, response.get()));
  uint8_t* bytes = nullptr;
  size_t size = 0;
  if (ldns_pkt2wire(&bytes, response.get(), &size) != LDNS_STATUS_OK) return "";
  const Malloced<uint8_t> owned(bytes, &std::free);
  LDNS_OPCODE_SET(bytes, LDNS_OPCODE_WIRE(wire));  // ldns_pkt_opcode cannot hold unassigned ones
  return {reinterpret_cast<const char*>(bytes), size};
}

}  // namespace openefs::dns
