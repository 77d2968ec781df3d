#include "control/file_systems/audit/pending_events.h"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <system_error>
#include <vector>

#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/log.h"
#include "control/file_systems/audit/audit_log.h"
#include "metadata/client/refusal.h"

namespace openefs::control {
namespace {

constexpr char kPendingAuditSuffix[] = ".audit-event";
constexpr int64_t kPendingAuditRetryMs = 1'000;

std::vector<std::filesystem::path> ListPendingAuditEvents(const std::string& data_dir) {
  std::vector<std::filesystem::path> files;
  std::error_code error;
  for (std::filesystem::directory_iterator file(data_dir, error), end; !error && file != end;
       file.increment(error)) {
    if (file->path().extension() == kPendingAuditSuffix) files.push_back(file->path());
  }
  return files;
}

absl::StatusOr<pb::AuditEvent> ReadPendingAuditEvent(const std::filesystem::path& file) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string bytes, ReadSmallFile(file));
  pb::AuditEvent event;
  if (!event.ParseFromString(bytes)) return absl::DataLossError("the file is malformed");
  return event;
}

// Returns the pause before the next attempt. An event's id makes it harmless to deliver it twice.
int64_t DeliverPendingAuditEvents(metadata::MetadataClient& client, const std::string& data_dir,
                                  const std::shared_ptr<StopSignal>& signal) {
  for (const std::filesystem::path& file : ListPendingAuditEvents(data_dir)) {
    const auto event = ReadPendingAuditEvent(file);
    const absl::Status stored =
        event.ok() ? WriteAuditEvent(client, *event, kAuditPatienceMs, signal) : event.status();
    if (!event.ok() || metadata::RefusalOf(stored) == pb::FS_INVAL) {
      Log(LogLevel::kWarning, "control.audit_event_unusable",
          {{"file", file.string()}, {"status", stored.ToString()}});
      continue;
    }
    if (!stored.ok()) return kPendingAuditRetryMs;
    std::error_code ignored;
    std::filesystem::remove(file, ignored);
  }
  return PeriodicWorker::kFinished;
}

}  // namespace

absl::Status SavePendingAuditEvent(const std::string& data_dir, const AuditRecord& record) {
  return WriteFileDurably(data_dir + "/" + record.id + kPendingAuditSuffix,
                          EncodeAuditEvent(record).SerializeAsString());
}

PendingAuditDelivery::PendingAuditDelivery(metadata::MetadataClient* client,
                                           const std::string& data_dir) {
  worker_.Start("audit-delivery", 0, [this, client, data_dir] {
    return DeliverPendingAuditEvents(*client, data_dir, worker_.signal());
  });
}

}  // namespace openefs::control
