#include "metadata/kv/rocks_scrub.h"

#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/file_system.h>

#include <algorithm>
#include <memory>

#include "common/rocks_read_options.h"
#include "metadata/kv/rocks_damage.h"

namespace openefs::metadata {
namespace {

// VerifySstFileChecksum of RocksDB 7.8 ignores an error of GetFileSize, such as a lack of file
// descriptors, and then calls the table corrupt. So it is told the size that the MANIFEST has.
class KnownFileSize final : public rocksdb::FileSystemWrapper {
 public:
  KnownFileSize(const std::shared_ptr<rocksdb::FileSystem>& disk, uint64_t bytes)
      : FileSystemWrapper(disk), bytes_(bytes) {}
  const char* Name() const override { return "KnownFileSize"; }
  rocksdb::IOStatus GetFileSize(const std::string&, const rocksdb::IOOptions&, uint64_t* bytes,
                                rocksdb::IODebugContext*) override {
    *bytes = bytes_;
    return rocksdb::IOStatus::OK();
  }

 private:
  const uint64_t bytes_;
};

}  // namespace

absl::StatusOr<ScrubStep> RocksScrub::Step(rocksdb::DB& db) {
  if (!damage_.ok()) return damage_;
  if (!in_pass_) {
    tables_ = LiveTables(db);
    next_key_.clear();
  }
  ScrubStep step;
  const rocksdb::Status status = tables_.empty() ? VerifyValues(db, &step) : VerifyTable(db, &step);
  in_pass_ = !step.ends_pass;
  if (status.ok()) return step;
  const std::string what = "scrubbing " + db.GetName() + ": " + status.ToString();
  if (!IsStoreDamage(status)) return absl::InternalError(what);
  damage_ = absl::DataLossError(what);
  return damage_;
}

std::vector<RocksScrub::TableFile> RocksScrub::LiveTables(rocksdb::DB& db) {
  std::vector<rocksdb::LiveFileMetaData> files;
  db.GetLiveFilesMetaData(&files);
  std::vector<TableFile> tables;
  tables.reserve(files.size());
  for (const auto& file : files) tables.push_back({file.db_path + file.name, file.size});
  return tables;
}

rocksdb::Status RocksScrub::VerifyTable(rocksdb::DB& db, ScrubStep* step) {
  const TableFile& table = tables_.back();
  const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(
      std::make_shared<KnownFileSize>(db.GetEnv()->GetFileSystem(), table.bytes));
  rocksdb::Options options;  // not the database's own, whose block cache would hide the file
  options.env = env.get();
  rocksdb::Status status = rocksdb::VerifySstFileChecksum(options, rocksdb::EnvOptions(),
                                                          RocksReadOptions(), table.path);
  // A compaction may have deleted the table since the pass began.
  const auto same = [&table](const TableFile& live) { return live.path == table.path; };
  if (!status.ok() && std::ranges::any_of(LiveTables(db), same)) return status;
  step->bytes = table.bytes;
  tables_.pop_back();
  return rocksdb::Status::OK();
}

// RocksDB checks a value in a blob file only when it reads the row.
rocksdb::Status RocksScrub::VerifyValues(rocksdb::DB& db, ScrubStep* step) {
  constexpr uint64_t kValueBytesPerStep = uint64_t{1} << 20;
  uint64_t blob_files = 0;
  if (db.GetIntProperty(rocksdb::DB::Properties::kNumBlobFiles, &blob_files) && blob_files == 0) {
    step->ends_pass = true;
    return rocksdb::Status::OK();
  }
  rocksdb::ReadOptions options = RocksReadOptions();
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> row(db.NewIterator(options));
  for (row->Seek(next_key_); row->Valid() && step->bytes < kValueBytesPerStep; row->Next()) {
    step->bytes += row->key().size() + row->value().size();
  }
  if (row->Valid()) next_key_ = row->key().ToString();
  step->ends_pass = !row->Valid() && row->status().ok();
  return row->status();
}

}  // namespace openefs::metadata
