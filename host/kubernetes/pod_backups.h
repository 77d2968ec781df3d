// The chart's value `backups`, in place of `openefs backup set-store` and `attach`.
#pragma once

#include "host/kubernetes/pod_values.h"

namespace openefs {

ChartValue BackupsValue();

}  // namespace openefs
