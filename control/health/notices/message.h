// A notice as a mail and as the body of a webhook's request. Names in it stay text. Pure.
#pragma once

#include <string>

#include "absl/time/time.h"
#include "control/health/notices/troubles.h"
#include "proto/notices.pb.h"

namespace openefs::control {

struct Notice {
  std::string id;  // hex digits
  absl::Time time;
  std::string cluster;
  std::string sender;  // the host that saw it
  Troubles troubles;   // at least one
};

// RFC 5322, with CRLF.
std::string NoticeAsMail(const Notice& notice, const pb::NoticeSettings::Mail& mail);

// Slack and Mattermost show its member `text`. The webhooks of Discord and Teams, which the URL's
// `path` tells, get the members that they show too.
std::string NoticeAsJson(const Notice& notice, const std::string& path);

}  // namespace openefs::control
