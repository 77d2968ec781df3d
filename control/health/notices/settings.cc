#include "control/health/notices/settings.h"

#include "common/assign_or_return.h"
#include "control/core/records/typed_records.h"
#include "control/health/notices/channels.h"
#include "metadata/secrets/notice_settings_record.h"

namespace openefs::control {
namespace {

absl::StatusOr<pb::NoticeSettings> FindNoticeSettings(Draft& draft, const SealingKey* root_key) {
  const auto record = draft.Find<pb::SealedNoticeSettings>(metadata::kNoticeSettingsKey);
  OPENEFS_RETURN_IF_ERROR(draft.status());
  return metadata::OpenNoticeSettings(root_key, record.value_or(pb::SealedNoticeSettings()));
}

}  // namespace

absl::StatusOr<pb::NoticeSettings> ReadNoticeSettings(metadata::RecordStore& records,
                                                      const SealingKey* root_key) {
  Draft draft(records, /*again=*/false);
  return FindNoticeSettings(draft, root_key);
}

absl::Status ChangeNoticeSettings(metadata::RecordStore& records, const SealingKey* root_key,
                                  const pb::NoticeSettings& change,
                                  const std::string& default_name) {
  OPENEFS_RETURN_IF_ERROR(CheckNoticeSettings(change));
  return DecideOrFail(records, [&](Draft& draft) -> absl::Status {
    OPENEFS_ASSIGN_OR_RETURN(pb::NoticeSettings settings, FindNoticeSettings(draft, root_key));
    if (change.has_mail()) settings.clear_mail();
    if (change.has_webhook()) settings.clear_webhook();
    settings.MergeFrom(change);
    if (settings.cluster_name().empty()) settings.set_cluster_name(default_name);
    auto state = draft.Find<pb::NoticeState>(metadata::kNoticeStateKey).value_or(pb::NoticeState());
    for (const std::string& channel : ChannelsOf(change)) state.mutable_ledgers()->erase(channel);
    draft.Put(metadata::kNoticeSettingsKey, metadata::SealNoticeSettings(root_key, settings));
    draft.Put(metadata::kNoticeStateKey, state);
    return absl::OkStatus();
  });
}

absl::Status ClearNoticeSettings(metadata::RecordStore& records) {
  metadata::RecordChange change;
  change.Remove(metadata::kNoticeSettingsKey).Remove(metadata::kNoticeStateKey);
  return records.Change(change).status();
}

absl::Status ForgetDeliveryError(metadata::RecordStore& records, const std::string& channel) {
  return Decide(records, [&](Draft& draft) {
    auto state = draft.Find<pb::NoticeState>(metadata::kNoticeStateKey);
    if (!state || !state->ledgers().contains(channel)) return false;
    NoteDelivery({}, /*now_ms=*/0, state->mutable_ledgers()->at(channel));
    draft.Put(metadata::kNoticeStateKey, *state);
    return true;
  });
}

}  // namespace openefs::control
