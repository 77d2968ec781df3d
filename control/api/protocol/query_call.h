// What an action of EC2 or STS gets and returns.
#pragma once

#include <string>
#include <variant>

#include "control/core/records/draft.h"
#include "control/core/resources/action.h"
#include "control/web/http/form.h"

namespace openefs::control {

struct QueryCall {
  const Form& form;
  const Caller& caller;
  const ApiServices& services;
  Draft& records;               // an error changes nothing
  const std::string& fresh_id;  // 17 hex digits for the id of what the request creates
};

// What stands inside the answer's element, as XML.
using QueryResult = std::variant<std::string, ApiError>;

struct QueryAction {
  const char* name;
  QueryResult (*run)(const QueryCall& call);
};

}  // namespace openefs::control
