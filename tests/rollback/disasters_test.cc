// Backups, pruning and replication under every disaster at once. The seed decides the schedule;
// the ids that production code draws differ from run to run.
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "control/backup/service/import.h"
#include "control/core/resources/network.h"
#include "control/file_systems/transfer/jobs.h"
#include "tests/common/temp_dir.h"
#include "tests/control/backup/engine/test_store.h"
#include "tests/rollback/checkers.h"

namespace openefs::control::rollback_test {
namespace {

constexpr int kActionsPerPhase = 100;

// Stalls a process before one of its calls, while something else happens.
class StallingClient final : public metadata::MetadataClient {
 public:
  StallingClient(Site& site, int calls, std::function<void()> meanwhile)
      : site_(site), calls_(calls), meanwhile_(std::move(meanwhile)) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    if (calls_-- == 0) meanwhile_();
    site_.client.Execute(std::move(request), std::move(done));
  }

 private:
  Site& site_;
  int calls_;
  const std::function<void()> meanwhile_;
};

class Disasters {
 public:
  Disasters(int seed, Tally& tally)
      : random_(seed), tally_(tally), east_(1 + seed % 2), west_(1 + seed % 2) {
    REQUIRE(PublishNetwork(east_.records, east_.network).ok());
    Change(east_);
    east_.ReplicateTo(west_);
    west_.Pull(east_.AsSource());
    replica_.Observe();
    StartBackup(east_, 0);  // which every history then runs
    TakeImages(east_);
    StartClones(east_);
  }

  // In the first phase the store is sound, so no point may be called damaged.
  void Run() {
    for (const bool injures : {false, true}) {
      injures_store_ = injures;
      for (int i = 0; i < kActionsPerPhase; ++i) Act();
      INFO(history_);
      const auto auditor = east_.Clone(east_.TakeImage());
      Verify(*auditor, 1);
      // A job in its last step records its point.
      auditor->RunJob(MakeRunBackupsJob(SmallSteps()), 1);
      Verify(*auditor, injures ? 32 : 1);
      backups_.Audit(*auditor);
      Pass(auditor->clock.WallMs() - east_.clock.WallMs());
    }
    INFO(history_);
    RequireRecovery();
  }

 private:
  struct Action {
    const char* name;
    int weight;
    void (Disasters::*run)(Site&);
  };

  int Below(size_t limit) { return static_cast<int>(random_.Next64() % limit); }
  std::string AnyPath() {
    const int file = Below(6);
    return absl::StrCat(file < 3 ? "a/" : "b/", file);
  }
  void Count(const std::string& fault) {
    ++tally_[fault];
    absl::StrAppend(&history_, " (", fault, ")");
  }

  // Time is the one thing that never goes back.
  void Pass(int64_t ms) {
    const auto sites = {&east_, &west_, east_clone_.get(), west_clone_.get()};
    int64_t now_ms = 0;
    for (Site* site : sites) now_ms = std::max(now_ms, site->clock.WallMs());
    for (Site* site : sites) site->Pass(now_ms + ms - site->clock.WallMs());
  }

  void Act() {
    static constexpr Action kActions[] = {
        {"change", 16, &Disasters::Change},       {"back up", 22, &Disasters::BackUp},
        {"replicate", 20, &Disasters::Replicate}, {"resume", 5, &Disasters::Resume},
        {"prune", 10, &Disasters::PruneStore},    {"tend", 6, &Disasters::Tend},
        {"next day", 2, &Disasters::NextDay},     {"take over", 4, &Disasters::TakeOver},
        {"images", 5, &Disasters::TakeImages},    {"go back", 7, &Disasters::GoBack},
        {"clones", 2, &Disasters::StartClones},   {"data", 5, &Disasters::LoseOrRegainData},
        {"store", 4, &Disasters::InjureStore},
    };
    std::vector<const Action*> lots;
    for (const Action& action : kActions) lots.insert(lots.end(), action.weight, &action);
    const Action& action = *lots[Below(lots.size())];
    Site& site = Below(5) == 0 ? *east_clone_ : east_;
    absl::StrAppend(&history_, ", ", action.name, &site == &east_ ? "" : " in the clone");
    INFO(history_);
    Pass(kMinuteMs + 1'000);
    (this->*action.run)(site);
  }

  void MayKill(Site& site, const std::string& job, absl::FunctionRef<void()> work) {
    if (Below(3) != 0) return work();
    if (site.client.DieAfter(1 + Below(60), work)) Count("killed " + job);
  }

  void Change(Site& site) {
    for (int i = 0; i < 2; ++i) {
      const std::string path = AnyPath();
      const std::string text = std::to_string(random_.Next64());
      if (Below(4) == 0)
        site.At(site.fs, path.substr(0, 1), metadata::testing::Remove(path.substr(2)));
      if (Below(5) != 0) site.Put(path, Below(3) == 0 ? text : Large(text));
    }
    states_.Add(site);
  }

  json::object StartBackup(Site& site, int days) {
    json::object members = {
        {"BackupVaultName", "Default"},
        {"ResourceArn", site.Ok("DescribeFileSystems", {{"FileSystemId", site.fs}})
                            .at("FileSystems")
                            .at(0)
                            .at("FileSystemArn")}};
    if (days != 0) members["Lifecycle"] = {{"DeleteAfterDays", days}};
    json::object job = site.Ok("StartBackupJob", members).as_object();
    if (days != 0) backups_.NoteRetention(Text(job, "BackupJobId"), days * kOneDayMs);
    return job;
  }

  void BackUp(Site& site) {
    if (site.Ok("ListBackupJobs", {{"State", "RUNNING"}}).at("BackupJobs").as_array().empty())
      StartBackup(site, Below(3) == 0 ? 1 : 0);
    site.data.down = Below(10) == 0;
    MayKill(site, "backup", [&] { site.RunJob(MakeRunBackupsJob(SmallSteps()), 1 + Below(12)); });
    site.data.down = false;
    backups_.Observe(site);
    if (&site != &east_) Count("second writer");
  }

  void PruneStore(Site& site) {
    const json::array points =
        site.Ok("ListRecoveryPointsByBackupVault", {{"BackupVaultName", "Default"}})
            .at("RecoveryPoints")
            .as_array();
    if (!points.empty() && Below(2) == 0) {
      const json::object& point = points[Below(points.size())].as_object();
      if (site.Code("DeleteRecoveryPoint", point) == "OK")
        backups_.NoteDeletion(Text(point, "RecoveryPointArn"));
    }
    StallingClient stalling(site, 5 + Below(40), [&] {
      Count("backup during a prune");
      BackUp(&site == &east_ ? *east_clone_ : east_);
    });
    MayKill(site, "prune", [&] {
      site.RunJob(MakeExpireBackupsJob());
      site.RunJob(MakePruneBackupsJob(nullptr), 2, &stalling);
    });
  }

  void TakeOver(Site& site) {
    REQUIRE(TakeOverBackupStore(site.records, repository_, store_) == absl::OkStatus());
    PruneStore(site);
  }

  void Verify(Site& site, int days) {
    for (int day = 0; day < days; ++day) {
      site.Pass(kOneDayMs);
      site.RunJob(MakeVerifyBackupsJob(nullptr), 1'000);
    }
  }
  void NextDay(Site& site) { Verify(site, 1); }

  void Tend(Site& source) {
    for (Site* site : {&source, &west_}) {
      MayKill(*site, "upkeep", [&] {
        site->Tend();
        site->RunJob(MakeEndAbandonedTransfersJob());
      });
    }
  }

  // With the clone as `source`, it has got the original's address.
  void Replicate(Site& source) {
    if (Below(5) == 0) {
      Count("cloned destination");
      west_clone_->Pull(source.AsSource());
    }
    if (&source != &east_) Count("cloned source");
    MayKill(Below(3) == 0 ? source : west_, "sync", [&] { west_.Pull(source.AsSource()); });
    replica_.Observe();
  }

  void Resume(Site& source) {
    if (west_.Code("ResumeReplication", {{"FileSystemId", west_.fs}}) == "OK")
      replica_.NoteResume();
    Replicate(source);
  }

  void TakeImages(Site&) {
    for (Site* site : {&east_, &west_}) images_[site].push_back(site->TakeImage());
  }
  const Image& RecentImage(Site& site) {
    const std::vector<Image>& images = images_.at(&site);
    return images.rbegin()[Below(std::min<size_t>(images.size(), 3))];
  }
  void StartClones(Site&) {
    east_clone_ = east_.Clone(RecentImage(east_));
    west_clone_ = west_.Clone(RecentImage(west_));
  }

  void GoBack(Site&) {
    constexpr const char* kNames[] = {"old images", "recovered both groups", "recovered files",
                                      "recovered records"};
    Site& site = Below(4) == 0 ? west_ : east_;
    const auto how = static_cast<Rollback>(Below(std::size(kNames)));
    site.GoBack(RecentImage(site), how);
    Count(kNames[how]);
    if (&site == &east_) return;
    Count("destination went back");
    if (how != kRecoverSystem) replica_.Forget();
    replica_.Observe();
  }

  // Only what no copy has yet makes an incremental one partial.
  void LoseOrRegainData(Site& site) {
    if (!site.data.lost.empty()) return site.data.lost.clear();
    const std::string path = AnyPath();
    site.Put(path, Large(std::to_string(random_.Next64())));
    states_.Add(site);
    REQUIRE(site.Lose(path));
    Count("lost blob");
  }

  void InjureStore(Site&) {
    namespace fs = std::filesystem;
    const fs::path top = fs::path(store_path_) / (Below(5) == 0 ? "points" : "packs");
    if (!injures_store_ || !fs::exists(top)) return;
    std::multimap<fs::file_time_type, fs::path> objects;
    for (const auto& entry : fs::recursive_directory_iterator(top)) {
      // A store without its newest mark waits for an operator (tests/control/core/store_marks).
      const bool is_mark = entry.path().string().find("z-mark-") != std::string::npos;
      if (entry.is_regular_file() && !is_mark)
        objects.emplace(entry.last_write_time(), entry.path());
    }
    if (objects.empty()) return;
    const fs::path victim = std::next(objects.begin(), Below(objects.size()))->second;
    backups_.NoteInjury(victim.filename());
    if (Below(2) == 0) {
      fs::remove(victim);
      return Count("lost object");
    }
    std::fstream file(victim, std::ios::in | std::ios::out | std::ios::binary);
    const int offset = Below(fs::file_size(victim));
    const int byte = file.seekg(offset).get();
    REQUIRE(file.seekp(offset).put(static_cast<char>(~byte)).flush().good());
    Count("damaged object");
  }

  // Once the faults end, the runbook leads to a complete backup and a current replica.
  void RequireRecovery() {
    east_.data.lost.clear();
    REQUIRE(TakeOverBackupStore(east_.records, repository_, store_) == absl::OkStatus());
    json::object job;
    for (int round = 0; round < 5; ++round) {
      Pass(3 * kMinuteMs);
      for (Site* site : {&east_, &west_}) site->Tend();
      if (round == 2) job = StartBackup(east_, 0);
      east_.RunJob(MakeRunBackupsJob(SmallSteps()), 100);
      backups_.Observe(east_);
      east_.RunJob(MakePruneBackupsJob(nullptr));
      if (west_.Code("ResumeReplication", {{"FileSystemId", west_.fs}}) == "OK")
        replica_.NoteResume();
      west_.Pull(east_.AsSource());
      replica_.Observe();
    }
    job = east_.Ok("DescribeBackupJob", job).as_object();
    INFO(job << west_.Status());
    REQUIRE(Text(job, "State") == "COMPLETED");
    backups_.RequireRestores(east_, Text(job, "RecoveryPointArn"));
    REQUIRE(west_.Files() == east_.Files());
    replica_.Audit();
    for (Site* site : {&east_, &west_}) site->CheckStore();
  }

  SeededRandom random_;
  Tally& tally_;
  std::string history_ = "start";
  bool injures_store_ = false;

  Site east_;
  Site west_;
  std::unique_ptr<Site> east_clone_;
  std::unique_ptr<Site> west_clone_;
  std::map<const Site*, std::vector<Image>> images_;

  TempDir directory_;
  const std::string store_path_ = directory_ / "store";
  const std::string store_ = SetTestStore(east_.records, store_path_, nullptr);
  const Repository repository_ =
      OpenBackupStore(east_.records, store_, nullptr, east_.signal).value();

  States states_;
  BackupChecker backups_{states_, repository_, tally_};
  ReplicaChecker replica_{states_, west_, tally_};
};

int NumberFromEnvironment(const char* name, int otherwise) {
  const char* text = std::getenv(name);
  return text != nullptr ? std::stoi(text) : otherwise;
}

}  // namespace

TEST_CASE("no disaster harms a finished copy", "[seeds]") {
  constexpr int kUsualSeeds = 6;
  const int first = NumberFromEnvironment("OPENEFS_FROM", 0);
  const int seeds = NumberFromEnvironment("OPENEFS_SEEDS", kUsualSeeds);
  Tally tally;
  for (int seed = first; seed < first + seeds; ++seed) {
    CAPTURE(seed);
    Disasters(seed, tally).Run();
  }
  if (seeds < kUsualSeeds) return;  // a failure is being repeated
  for (const char* kind : {"old images",
                           "recovered both groups",
                           "recovered files",
                           "recovered records",
                           "destination went back",
                           "second writer",
                           "backup during a prune",
                           "cloned source",
                           "cloned destination",
                           "lost blob",
                           "lost object",
                           "damaged object",
                           "killed backup",
                           "killed prune",
                           "killed sync",
                           "killed upkeep",
                           "incremental backup",
                           "partial backup",
                           "pruned point",
                           "damaged point",
                           "restored point",
                           "partial sync",
                           "resumed replica"}) {
    std::printf("%6d %s\n", tally[kind], kind);
    CAPTURE(kind);
    CHECK(tally[kind] > 0);
  }
}

}  // namespace openefs::control::rollback_test
