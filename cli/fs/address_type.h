// The address families of mount targets, as options name them and the API describes them.
#pragma once

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "control/core/resources/action.h"

namespace openefs::cli {

// Adds `--address-type`. `type` becomes the API's IpAddressType, or stays empty.
CLI::Option* AddAddressTypeOption(CLI::App& command, std::string* type);

// FAILED_PRECONDITION: a zone lacks a range for this type. An empty `zone` stands for all.
absl::Status CheckAddressType(const control::Network& network, const std::string& zone,
                              const std::string& type);

// One or two, IPv4 first.
std::vector<std::string> AddressesOfTarget(const boost::json::value& target);
std::string AddressTypeOfTarget(const boost::json::value& target);

}  // namespace openefs::cli
