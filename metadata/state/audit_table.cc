#include "metadata/state/audit_table.h"

#include <algorithm>
#include <string>

#include "metadata/schema/keys.h"

namespace openefs::metadata {
namespace {

KeyBuilder AuditKey(KeyTag tag) { return {keys::kClusterWide, tag}; }

std::string AuditEventKey(uint64_t time_ns) { return AuditKey(KeyTag::kAuditEvent).U64(~time_ns); }
std::string AuditIdKey(const pb::AuditEvent& event) {
  return AuditKey(KeyTag::kAuditById).Bytes(event.id());
}
std::string AuditAccountKey(const std::string& account, uint64_t time_ns) {
  return AuditKey(KeyTag::kAuditByAccount).Bytes(account).U64(~time_ns);
}
std::string AuditQueueKey(const pb::AuditEvent& event, uint64_t time_ns) {
  return AuditKey(KeyTag::kAuditQueue).Bytes(event.account()).U8(event.stage()).U64(time_ns);
}
std::string AuditHeadKey(const pb::AuditEvent& event) {
  return AuditKey(KeyTag::kAuditQueueHead).Bytes(event.account()).U8(event.stage());
}

uint64_t TrailingU64(absl::string_view key) { return DecodeU64(key.substr(key.size() - 8)); }

pb::AuditEvent AuditEventAt(const Transaction& txn, uint64_t time_ns) {
  pb::AuditEvent event;
  if (!txn.GetRecord(AuditEventKey(time_ns), &event)) CorruptRecord(AuditEventKey(time_ns));
  return event;
}

pb::AuditQueueHead AuditHeadOf(const Transaction& txn, const pb::AuditEvent& event) {
  pb::AuditQueueHead head;
  return txn.GetRecord(AuditHeadKey(event), &head) ? head : pb::AuditQueueHead();
}

uint64_t UnusedAuditTime(const Transaction& txn, uint64_t now_ns) {
  const auto newest = KeysUnder(txn, AuditKey(KeyTag::kAuditEvent), 1);
  return newest.empty() ? now_ns : std::max(now_ns, ~TrailingU64(newest.front()) + 1);
}

void InsertAuditRows(Transaction& txn, const pb::AuditEvent& event) {
  txn.PutRecord(AuditEventKey(event.time_ns()), event);
  txn.Put(AuditIdKey(event), EncodeU64(event.time_ns()));
  txn.Put(AuditAccountKey(event.account(), event.time_ns()), "");
  txn.Put(AuditQueueKey(event, event.time_ns()), "");
  pb::AuditQueueHead head = AuditHeadOf(txn, event);
  head.set_events(head.events() + 1);
  head.set_not_before_ns(std::min(head.not_before_ns(), event.time_ns()));
  txn.PutRecord(AuditHeadKey(event), head);
}

void EraseAuditRows(Transaction& txn, const pb::AuditEvent& event, pb::AuditQueueHead head) {
  txn.Delete(AuditEventKey(event.time_ns()));
  txn.Delete(AuditIdKey(event));
  txn.Delete(AuditAccountKey(event.account(), event.time_ns()));
  txn.Delete(AuditQueueKey(event, event.time_ns()));
  head.set_events(head.events() - 1);
  txn.PutRecord(AuditHeadKey(event), head);
}

void MakeRoomInAuditQueue(Transaction& txn, const pb::AuditEvent& event) {
  pb::AuditQueueHead head = AuditHeadOf(txn, event);
  if (head.events() < AuditQueueCapacity(event.stage())) return;
  const auto oldest = FirstKeys(txn, AuditQueueKey(event, head.not_before_ns()),
                                AuditQueueKey(event, UINT64_MAX), 1);
  if (oldest.empty()) CorruptRecord(AuditHeadKey(event));
  head.set_not_before_ns(TrailingU64(oldest.front()));
  EraseAuditRows(txn, AuditEventAt(txn, head.not_before_ns()), head);
}

}  // namespace

void StoreAuditEvent(Transaction& txn, pb::AuditEvent event, uint64_t now_ns) {
  if (std::string time; txn.Get(AuditIdKey(event), &time)) {
    const pb::AuditEvent earlier = AuditEventAt(txn, DecodeU64(time));
    if (earlier.stage() != pb::AuditEvent::STARTED) return;
    EraseAuditRows(txn, earlier, AuditHeadOf(txn, earlier));
    event.set_time_ns(earlier.time_ns());
  } else {
    event.set_time_ns(UnusedAuditTime(txn, now_ns));
  }
  MakeRoomInAuditQueue(txn, event);
  InsertAuditRows(txn, event);
}

pb::AuditEventsResult ReadAuditPage(const Transaction& txn, const pb::ReadAuditEvents& request) {
  const auto key_at = [&account = request.account()](uint64_t time_ns) {
    return account.empty() ? AuditEventKey(time_ns) : AuditAccountKey(account, time_ns);
  };
  pb::AuditEventsResult page;
  if (request.oldest_ns() <= request.newest_ns()) {
    for (const std::string& key : FirstKeys(txn, key_at(request.newest_ns()),
                                            key_at(request.oldest_ns()) + '\0', kAuditPageEvents)) {
      *page.add_events() = AuditEventAt(txn, ~TrailingU64(key));
    }
  }
  page.set_end(page.events_size() < kAuditPageEvents);
  return page;
}

}  // namespace openefs::metadata
