// Writes and searches the audit log. Calls block; any thread.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/stop_signal.h"
#include "control/file_systems/audit/audit_record.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Outlasts a slow disk. No call or command fails because of its event.
inline constexpr int64_t kAuditPatienceMs = 2'000;

// UNAVAILABLE: no answer came in time, but the event may still be stored.
absl::Status WriteAuditRecord(metadata::MetadataClient& client, const AuditRecord& record,
                              int64_t patience_ms = kAuditPatienceMs,
                              std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>());

// The same for an event that is already encoded.
absl::Status WriteAuditEvent(metadata::MetadataClient& client, pb::AuditEvent event,
                             int64_t patience_ms, std::shared_ptr<StopSignal> signal);

struct AuditQuery {
  std::string account;  // empty: all accounts
  uint64_t newest_ns = UINT64_MAX;
  uint64_t oldest_ns = 0;
  // CloudTrail's lookup attributes, such as "EventName". All must match.
  std::multimap<std::string, std::string> attributes;
  size_t limit = 50;
};

struct AuditPage {
  std::vector<boost::json::object> records;  // newest first
  std::optional<uint64_t> next_ns;           // `newest_ns` of the next page
};

// Examines a bounded number of events, so even an empty page can have a successor. Errors as above.
absl::StatusOr<AuditPage> SearchAuditLog(metadata::MetadataClient& client, const AuditQuery& query);

// The id at the end of an ARN.
std::string ResourceIdOfArn(const std::string& arn);

}  // namespace openefs::control
