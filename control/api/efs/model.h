// Requests as the API's model describes them: which members there are, and what each must look
// like.
#pragma once

#include <boost/json/object.hpp>
#include <variant>

#include "control/core/resources/action.h"

namespace openefs::control::efs {

// The `members` of a request, wherever they stand: in the URI, the query or the body. They are
// named with blanks between them, "!" behind those that are required: "FileSystemId! Tags". What
// else the request has is left out. BadRequest names the first member that is missing or wrong, and
// the rule.
std::variant<boost::json::object, ApiError> ReadMembers(const ApiRequest& request,
                                                        const char* members);

// The same members, whatever they look like: what the request is about, before anybody reads it.
boost::json::object FindMembers(const ApiRequest& request, const char* members);

}  // namespace openefs::control::efs
