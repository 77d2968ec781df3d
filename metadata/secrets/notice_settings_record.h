// The record of where notices go. The cluster's root key, if there is one, seals it.
#pragma once

#include "absl/status/statusor.h"
#include "common/crypto/sealing_key.h"
#include "proto/notices.pb.h"

namespace openefs::metadata {

inline constexpr char kNoticeSettingsKey[] = "notices/settings";  // SealedNoticeSettings
inline constexpr char kNoticeStateKey[] = "notices/state";        // NoticeState

// `root` may be null.
pb::SealedNoticeSettings SealNoticeSettings(const SealingKey* root,
                                            const pb::NoticeSettings& settings);
absl::StatusOr<pb::NoticeSettings> OpenNoticeSettings(const SealingKey* root,
                                                      const pb::SealedNoticeSettings& record);

// Rewraps it after a root key rotation. False: nothing changed.
bool SealAnew(const SealingKey& root, pb::SealedNoticeSettings* record);

}  // namespace openefs::metadata
