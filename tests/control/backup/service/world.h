// The AWS Backup API and its jobs over real state machines and a directory store.
#pragma once

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "control/backup/service/jobs.h"
#include "tests/common/temp_dir.h"
#include "tests/control/api/kms/kms_fixture.h"
#include "tests/control/support/fakes.h"

namespace openefs::control::backup_test {

namespace json = boost::json;

inline constexpr int64_t kHour = 3'600'000;
inline constexpr int64_t kDay = 24 * kHour;

// The metadata client of a control process that can crash.
class CrashingClient final : public metadata::MetadataClient {
 public:
  explicit CrashingClient(TestCluster& cluster) : cluster_(cluster) {}
  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override;

  int calls_left = INT32_MAX;           // the last one takes effect, but its answer is lost
  std::function<void()> before_change;  // runs once, before the next change of records
  std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>();

 private:
  TestCluster& cluster_;
  Mutex mu_;
};

struct World : KmsFixture {
  World();

  // Each runs a job as a new process would, until it is idle, fails, or has had `rounds`.
  void RunJob(const std::unique_ptr<Job>& job, int rounds = 1'000);
  void RunBackups(int rounds = 1'000) { RunJob(MakeRunBackupsJob(job_services), rounds); }
  void RunRestores(int rounds = 1'000);
  void RunPrunes() { RunJob(MakePruneBackupsJob(job_services.root_key)); }
  // False: `work` ended before the crash.
  bool CrashAfter(int calls, const std::function<void()>& work);
  void Pass(int64_t ms);

  std::string NewFileSystem(const json::object& members);
  std::string ArnOf(const std::string& id) const;
  void MakeDirectory(const std::string& name);  // in `source`
  void RemoveDirectory(const std::string& name);
  bool Has(const std::string& id, const std::string& path);

  // These return the job as it is now.
  json::object StartBackup(json::object members = {});
  json::object Backup(json::object members = {});  // until it has completed
  json::object StartRestore(const json::object& backup, const json::object& where);
  json::object Now(const json::object& job);
  std::string DestinationOf(const json::object& restore);

  size_t StoredObjects() const;
  size_t HeldSnapshots();

  TempDir directory;
  const std::string store_path = directory / "store";
  CrashingClient client{cluster};
  BackupJobServices job_services;
  std::string store;
  std::string source;
};

}  // namespace openefs::control::backup_test
