// Hands a mail to an SMTP server.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/stop_signal.h"
#include "control/health/notices/delivery.h"
#include "proto/notices.pb.h"

namespace openefs::control {

// `host_name`: of this host. A problem repeats the server's reasons.
Delivery SendMail(const pb::NoticeSettings::Mail& mail, std::string_view bytes,
                  const std::string& host_name, int64_t timeout_ms, StopSignal& signal);

}  // namespace openefs::control
