// The syntax and the operators of CloudWatch's metric math.
#pragma once

#include <string>
#include "control/api/cloudwatch/operand.h"

namespace openefs::control::cloudwatch {

// INVALID_ARGUMENT says what is wrong with the expression. Errors of `source` are passed on.
Value Evaluate(const std::string& expression, MathSource& source);

}  // namespace openefs::control::cloudwatch
