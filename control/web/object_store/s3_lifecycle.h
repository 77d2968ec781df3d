// The lifecycle rules and storage classes of an S3 bucket. Pure.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace openefs::control {

// Describes the first rule that may delete current objects without tags whose keys begin with
// `prefix`, or make them unreadable. Only a rule that is understood whole can be harmless. Empty:
// there is none. UNAVAILABLE: `xml` is no LifecycleConfiguration.
absl::StatusOr<std::string> FindExpiryRule(const std::string& xml, const std::string& prefix);

// The same for the archive tiers in a ListBucketIntelligentTieringConfigurationsOutput.
std::string FindArchiveTier(const std::string& xml, const std::string& prefix);

// Whether a rule of the LifecycleConfiguration deletes the old versions of those objects.
bool ExpiresOldVersions(const std::string& xml, const std::string& prefix);

// Whether objects of this storage class must be restored before they can be read.
bool IsOfflineClass(const std::string& storage_class);
// Whether they are known to need no restore. Servers have classes of their own that are neither.
bool IsOnlineClass(const std::string& storage_class);

}  // namespace openefs::control
