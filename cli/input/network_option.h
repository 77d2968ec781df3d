// Networks that an operator admits.
#pragma once

#include <string>

namespace openefs::cli {

// A CLI11 transform: "10.0.1.7" becomes "10.0.1.7/32", and "10.0.1.7/24" becomes "10.0.1.0/24".
std::string ParseNetworkOption(std::string& text);

// The same, for the value of --client-networks, which may also be `hosts`.
std::string ParseClientNetworkOption(std::string& text);

}  // namespace openefs::cli
