// Texts and numbers in JSON.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <string>

namespace openefs::control {

// Empty: there is no text of this name.
std::string TextIn(const boost::json::object& object, const char* name);

// A whole number is written as one: 100, not 1E2.
boost::json::value JsonNumber(double number);

}  // namespace openefs::control
