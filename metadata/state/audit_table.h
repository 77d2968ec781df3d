// The rows of the audit log. They are not records, so an event wakes no watcher of records.
#pragma once

#include <cstddef>
#include <cstdint>

#include "metadata/kv/transaction.h"
#include "proto/audit.pb.h"

namespace openefs::metadata {

inline constexpr size_t kAuditIdBytes = 36;
inline constexpr size_t kAuditAccountBytes = 12;
inline constexpr size_t kMaxAuditRecordBytes = 16 << 10;
inline constexpr int kAuditPageEvents = 100;  // a page stays below 2 MiB

// How many events one account keeps. A change of these numbers needs a feature version.
constexpr uint64_t AuditQueueCapacity(pb::AuditEvent::Stage stage) {
  return stage == pb::AuditEvent::FINISHED ? 20'000 : 2'000;
}

// Adds an event, or completes the STARTED event of the same id. A completed event never changes.
// A full queue loses its oldest event.
void StoreAuditEvent(Transaction& txn, pb::AuditEvent event, uint64_t now_ns);

pb::AuditEventsResult ReadAuditPage(const Transaction& txn, const pb::ReadAuditEvents& request);

}  // namespace openefs::metadata
