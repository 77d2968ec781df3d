// DNS messages of an authoritative server: RFC 1035, with EDNS (RFC 6891) and its client subnet
// option (RFC 7871). Pure.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace openefs::dns {

struct Resolution {
  enum Kind { kFound, kApex, kNoSuchName, kOtherDomain, kUnavailable };
  Kind kind = kUnavailable;
  std::string domain = {};  // the served domain that contains the name
  // With kFound; one may be empty.
  std::string address = {};
  std::string ipv6_address = {};
};

// `name` is in lower case and ends with a dot. `client` is a numeric address.
using Resolver = std::function<Resolution(const std::string& name, const std::string& client)>;

// The response to a message from the address `peer`; empty if none must be sent. It has one record
// at most and compressed names, so it always fits into a datagram of 512 bytes.
std::string Respond(std::string_view message, const std::string& peer, const Resolver& resolve);

}  // namespace openefs::dns
