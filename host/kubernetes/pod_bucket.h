// The chart's value `coldBucket`, in place of `openefs cluster bucket set` and `drain`.
//
// `set` ends a drain, and takes a bucket that has lost its config for one that has lost its data.
// So it runs only for a change of the value or the keys, and never because a pod has restarted.
#pragma once

#include "host/kubernetes/pod_values.h"

namespace openefs {

ChartValue ColdBucketValue();

}  // namespace openefs
