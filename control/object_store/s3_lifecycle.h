// The lifecycle rules of an S3 bucket. Pure.
#pragma once

#include <string>

namespace openefs::control {

// Describes the first rule that deletes current objects without tags whose keys begin with
// `prefix`, or that makes them unreadable. Empty: there is none. `xml` is a
// LifecycleConfiguration.
std::string FindExpiryRule(const std::string& xml, const std::string& prefix);

// Whether objects of this storage class must be restored before they can be read.
bool IsOfflineClass(const std::string& storage_class);

}  // namespace openefs::control
