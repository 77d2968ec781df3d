#include "replication/node/io/log_reader.h"

#include <string>
#include <utility>

#include "common/log.h"

namespace openefs::replication {

void LogReader::Submit(ReadEntries read) {
  WorkerPool::Job job = [this, read = std::move(read)](bool) mutable { Carry(std::move(read)); };
  (void)thread_.Submit(job);
}

void LogReader::Carry(ReadEntries read) const {
  const raft::FlightLimits limits;
  auto entries =
      store_->Read(read.group, read.read.low, limits.max_append_entries, limits.max_append_bytes);
  if (entries.ok()) {
    read.entries = *std::move(entries);
  } else {
    Log(LogLevel::kWarning, "raft.log_read_failed",
        {{"group", read.group}, {"error", std::string(entries.status().message())}});
    // A record that cannot be read was acknowledged once: the log may lack others too, and would be
    // missed by the next start. Until then this replica has forgotten nothing.
    if (absl::IsDataLoss(entries.status())) {
      inbox_->AddFailure({read.group, entries.status(), true, true});
    }
  }
  inbox_->AddRead(std::move(read));
}

}  // namespace openefs::replication
