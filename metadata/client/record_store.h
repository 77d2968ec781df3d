// Records of the service around the file systems (proto/efs.proto), which the system group keeps.
// Whoever changes some reads them first and says by which revisions it has decided; if others were
// faster it begins anew.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"

namespace openefs::metadata {

struct Record {
  std::string key;
  uint64_t revision = 0;  // of its last change; 0: there is no such record
  std::string value;
};

// Collects what shall happen together: at most 64 changes and 64 conditions, records of up to
// 1 MiB.
class RecordChange {
 public:
  // Goes through only if `key` still has this revision; 0: only if there is no such record.
  RecordChange& If(std::string key, uint64_t revision);
  RecordChange& If(const Record& record) { return If(record.key, record.revision); }
  RecordChange& Put(std::string key, std::string value);
  RecordChange& Remove(std::string key);

  // Changes a record that was read, if it is still the same.
  RecordChange& Replace(const Record& record, std::string value) {
    return If(record).Put(record.key, std::move(value));
  }
  const pb::ChangeRecords& operation() const { return operation_; }

 private:
  pb::ChangeRecords operation_;
};

// Blocking; any thread. Statuses are those of MetadataClient::Execute.
class RecordStore {
 public:
  // As soon as `signal` says so, calls end as after Stop.
  explicit RecordStore(MetadataClient* client,
                       std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>())
      : client_(client), signal_(std::move(signal)) {}

  // In the order of `keys`, at most 1,000; revision 0 for those that do not exist.
  absl::StatusOr<std::vector<Record>> Read(const std::vector<std::string>& keys);
  absl::StatusOr<Record> Read(const std::string& key);

  struct Page {
    std::vector<Record> records;
    bool end = false;  // there is none behind them
  };
  // In the order of their keys those that begin with `prefix`, from behind `after` on (empty: from
  // the first). Fewer than `limit` (1 to 1,000) does not mean that it was the end.
  absl::StatusOr<Page> List(const std::string& prefix, const std::string& after, uint32_t limit);

  // All of it has happened, or nothing and false: a condition did not hold.
  absl::StatusOr<bool> Change(const RecordChange& change);

  struct Changes {
    std::vector<std::string> keys;  // of records that were changed or removed
    uint64_t revision = 0;          // for the next call
    bool unknown = false;           // it is too long ago: anything may have changed
  };
  // Since `revision`; UINT64_MAX to begin with, which is `unknown`.
  absl::StatusOr<Changes> ChangesSince(uint64_t revision);

  // Ends the calls under way, and all later ones, with CANCELLED: for whoever must stop while the
  // metadata service does not answer. A change that was asked for may still happen.
  void Stop() { signal_->Stop(); }

 private:
  absl::StatusOr<pb::OperationResult> Run(pb::Operation operation);

  MetadataClient* const client_;
  const std::shared_ptr<StopSignal> signal_;
};

}  // namespace openefs::metadata
