// Users and groups on the command line, by number or by name. An uploaded name goes before one of
// this host, because the upload comes from a host that knows the clients' users.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <string>

#include "host/connection/efs_calls.h"

namespace openefs::cli {

enum class OwnerKind { kUser, kGroup };

// NOT_FOUND: nobody knows the name. INVALID_ARGUMENT: several ids have it.
absl::StatusOr<uint32_t> FindOwnerId(EfsCalls& calls, OwnerKind kind, const std::string& text);

// For an item of the API with a Uid or Gid: its OwnerName, or this host's, or an empty string.
std::string OwnerNameOf(const boost::json::value& item);
// The same with its number: "1001 (ann)".
std::string OwnerTextOf(const boost::json::value& item);

}  // namespace openefs::cli
