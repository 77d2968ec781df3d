// The ways by which a notice leaves the cluster: a mail server and a webhook.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/stop_signal.h"
#include "control/health/notices/delivery.h"
#include "control/health/notices/troubles.h"
#include "proto/notices.pb.h"

namespace openefs::control {

inline constexpr char kMailChannel[] = "mail";
inline constexpr char kWebhookChannel[] = "webhook";

// Those that are set.
std::vector<std::string> ChannelsOf(const pb::NoticeSettings& settings);

// "mail to ops@example.com through smtp://mail.example.com". No text or error here has a secret.
std::string DescribeChannel(const pb::NoticeSettings& settings, const std::string& channel);

// INVALID_ARGUMENT names the mistake.
absl::Status CheckNoticeSettings(const pb::NoticeSettings& settings);

// Whether the URL names this machine.
bool IsLoopbackUrl(const std::string& url);

// Blocks for up to half a minute.
Delivery SendNotice(const pb::NoticeSettings& settings, const std::string& channel,
                    const Troubles& troubles, const std::shared_ptr<StopSignal>& signal);

}  // namespace openefs::control
