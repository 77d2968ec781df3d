// Reads and changes where notices go. Calls block; errors are one line.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/crypto/sealing_key.h"
#include "metadata/client/record_store.h"
#include "proto/notices.pb.h"

namespace openefs::control {

// Without channels if none was set. `root_key` may be null.
absl::StatusOr<pb::NoticeSettings> ReadNoticeSettings(metadata::RecordStore& records,
                                                      const SealingKey* root_key);

// Replaces the channels and the name that `change` has, and keeps the rest. Their recipients are
// told of the present troubles.
absl::Status ChangeNoticeSettings(metadata::RecordStore& records, const SealingKey* root_key,
                                  const pb::NoticeSettings& change,
                                  const std::string& default_name);

absl::Status ClearNoticeSettings(metadata::RecordStore& records);

// After a test that has arrived.
absl::Status ForgetDeliveryError(metadata::RecordStore& records, const std::string& channel);

}  // namespace openefs::control
