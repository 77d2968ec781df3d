// The functions of CloudWatch's metric math. docs/users/metering.md lists them.
#pragma once

#include <string>
#include <vector>
#include "control/api/cloudwatch/operand.h"

namespace openefs::control::cloudwatch {

// INVALID_ARGUMENT: there is no such function, or it takes other arguments. Errors of `source` are
// passed on.
Value CallFunction(const std::string& name, std::vector<Operand> arguments, MathSource& source);

}  // namespace openefs::control::cloudwatch
