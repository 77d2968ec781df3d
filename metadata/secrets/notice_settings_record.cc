#include "metadata/secrets/notice_settings_record.h"

#include <string>

namespace openefs::metadata {

pb::SealedNoticeSettings SealNoticeSettings(const SealingKey* root,
                                            const pb::NoticeSettings& settings) {
  const std::string plaintext = settings.SerializeAsString();
  pb::SealedNoticeSettings record;
  record.set_sealed(root != nullptr);
  record.set_settings(root != nullptr ? root->Seal(plaintext, kNoticeSettingsKey) : plaintext);
  return record;
}

absl::StatusOr<pb::NoticeSettings> OpenNoticeSettings(const SealingKey* root,
                                                      const pb::SealedNoticeSettings& record) {
  absl::StatusOr<std::string> plaintext;
  if (!record.sealed()) {
    plaintext = record.settings();
  } else if (root != nullptr) {
    plaintext = root->Open(record.settings(), kNoticeSettingsKey);
  }
  pb::NoticeSettings settings;
  if (plaintext.ok() && settings.ParseFromString(*plaintext)) return settings;
  return absl::UnavailableError("this host's root key does not open the settings of notices");
}

bool SealAnew(const SealingKey& root, pb::SealedNoticeSettings* record) {
  if (!record->sealed() || !root.NeedsOlder(record->settings(), kNoticeSettingsKey)) return false;
  record->set_settings(
      root.Seal(*root.Open(record->settings(), kNoticeSettingsKey), kNoticeSettingsKey));
  return true;
}

}  // namespace openefs::metadata
