// What the action DescribeMeter answers, for people.
#pragma once

#include <boost/json/value.hpp>
#include <string>

namespace openefs::cli {

// Returns a member that counts bytes as "1.5 GiB".
std::string BytesOf(const boost::json::value& item, const char* member);

void PrintStorageClasses(const boost::json::array& classes);

// `file_system` is the description that EFS gives.
void PrintMeter(const boost::json::value& file_system, const boost::json::object& meter);

}  // namespace openefs::cli
