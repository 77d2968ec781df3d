// How users write limits and name quotas.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "proto/quota.pb.h"

namespace openefs::control {

// "4096", "10G", "10Gi" and "1.5TiB" count in powers of 1,024, and "10GB" in powers of 1,000, as in
// coreutils. "0" and "none" give 0. INVALID_ARGUMENT says what is wrong.
absl::StatusOr<int64_t> ParseByteLimit(absl::string_view text);
// "5000", "100k" or "1.5M", in powers of 1,000.
absl::StatusOr<int64_t> ParseFileLimit(absl::string_view text);

// "file-system", "directory-42", "user-1000" or "group-100".
std::string QuotaIdText(const pb::QuotaId& id);
std::optional<pb::QuotaId> ParseQuotaId(absl::string_view text);

}  // namespace openefs::control
