// CloudWatch's dynamic labels, such as ${PROP('Stat')} and ${MAX}.
#pragma once

#include "control/api/cloudwatch/metrics.h"
#include "control/api/cloudwatch/operand.h"
#include "control/api/efs/call.h"

namespace openefs::control::cloudwatch {

// Each point counts as one sample.
Samples PointsOf(const Series& series);

// Gives the series of `value` the Label of `query`. Those of an array keep their own labels behind
// one that does not tell them apart.
void Label(const efs::Call& call, const efs::Input& query, Operand* value);

}  // namespace openefs::control::cloudwatch
