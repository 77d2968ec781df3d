// No history deletes a live object of the bucket: rollbacks, clones, wrong clocks, short listings.
#include <cstdlib>
#include <map>
#include <random>
#include <set>

#include "absl/strings/str_cat.h"
#include "control/cluster/repair/jobs.h"
#include "control/file_systems/bucket/bucket_records.h"
#include "control/file_systems/bucket/jobs.h"
#include "control/file_systems/bucket/sole_writer.h"
#include "tests/common/seeds.h"
#include "tests/control/file_systems/bucket/test_bucket.h"
#include "tests/rollback/site.h"

namespace openefs::control::rollback_test {
namespace {

using bucket_test::TestBucket;

constexpr int64_t kSweepHourMs = 60 * kMinuteMs;
constexpr int kColdFiles = 5;
constexpr int kWeekHours = 168;

// A cluster with its job, which a restart replaces.
struct ColdSite {
  ColdSite(TestBucket& in, std::unique_ptr<Site> made) : bucket(in), site(std::move(made)) {
    Restart();
  }

  void Restart() { sweep = MakeSweepBucketJob(nullptr, bucket.Connector()); }
  JobContext Context() {
    return {site->client, site->data,   site->connect,
            site->clock,  site->signal, site->client.groups.State(),
            site->items};
  }
  Bucket Open() {
    return Bucket::Connect(bucket_test::AccessOf(site->client), &site->client,
                           {.connect = bucket.Connector()})
        .value();
  }
  BucketReport Report() {
    return ReadBucketReport(site->records, Context().cluster->map().bucket(), 0).value();
  }

  // Its old object becomes garbage.
  void Replace(int file) {
    const std::string content = Large("cold");
    const uint64_t now_ms = ClusterTimeMs(site->client).value();
    const BlobId id = BlobId::Make(kBucketGroups[file % 2], now_ms, SystemRandom::Get()->Next64());
    REQUIRE(Open().Put(id, content).ok());
    pb::Operation operation;
    pb::WriteCommit& write = *operation.mutable_write_commit();
    write.mutable_stateid()->set_other(std::string(12, '\0'));
    write.set_length(static_cast<uint32_t>(content.size()));
    *write.mutable_blob()->mutable_id() = ToProto(id);
    write.mutable_blob()->set_length(write.length());
    REQUIRE(site->Write(site->fs, "d", absl::StrCat(file), "-") == pb::FS_OK);
    REQUIRE(site->At(site->fs, absl::StrCat("d/", file), operation).error() == pb::FS_OK);
  }

  std::set<BlobId> Live() {
    pb::Operation list;
    list.mutable_list_placed_blobs()->set_placement_group(kBucketGroups[0]);
    list.mutable_list_placed_blobs()->set_and_later_groups(true);
    const pb::OperationResult listed = site->client.groups.namespaces.Run({list});
    std::set<BlobId> live;
    for (const auto& blob : listed.placed_blobs().blobs()) {
      if (blob.length() != 0) live.insert(FromProto(blob.id()));
    }
    return live;
  }

  void RunHour() {
    site->Pass(kSweepHourMs);
    site->RunJob(MakeCollectJob(), 1);
    site->RunJob(sweep, 10);
  }

  TestBucket& bucket;
  std::unique_ptr<Site> site;
  std::unique_ptr<Job> sweep;
};

class BucketHistory {
 public:
  explicit BucketHistory(uint64_t seed = 0) : random_(seed) {
    REQUIRE(bucket.SetFor(main.Context()) == absl::OkStatus());
    for (int file = 0; file < kColdFiles; ++file) main.Replace(file);
    PassHours(1);
  }

  // An object must stay for a week after any copy of the cluster has last used it.
  void PassHours(int hours) {
    for (int i = 0; i < hours; ++i) {
      for (ColdSite* each : {&main, clone_.get()}) {
        if (each == nullptr) continue;
        for (const BlobId id : each->Live()) Keep(id, hour_ + kWeekHours);
        each->RunHour();
      }
      ++hour_;
      std::erase_if(kept_until_, [this](const auto& each) { return each.second <= hour_; });
      for (const auto& [id, until] : kept_until_) {
        if (!bucket.objects.contains(ObjectName(id))) FAIL("deleted in hour " << hour_);
      }
    }
  }

  void TakeImage() {
    image_ = main.site->TakeImage();
    image_hour_ = hour_;
    image_round_ = main.Report().sweep.round();
  }

  // The lost state may be the one to return to, so its objects stay until an operator decides.
  // That needs a token in the bucket which the image lacks. It may know that of its next round.
  void GoBack(Rollback how) {
    const bool left_token = main.Report().sweep.round() >= image_round_ + 2;
    for (const BlobId id : main.Live()) Keep(id, left_token ? INT32_MAX : hour_ + kWeekHours);
    main.site->GoBack(image_, how);
    main.Restart();
  }

  void Clone() {
    clone_ = std::make_unique<ColdSite>(bucket, main.site->Clone(main.site->TakeImage()));
  }

  void TakeOver() {
    clone_.reset();
    JobContext context = main.Context();
    REQUIRE(TakeOverBucket(context, main.Open()) == absl::OkStatus());
    for (auto& [id, until] : kept_until_) until = hour_ + kWeekHours;
    image_hour_ = -kWeekHours;
  }

  void Step() {
    ColdSite& site = clone_ != nullptr && Below(2) == 0 ? *clone_ : main;
    switch (Below(16)) {
      case 0:
        return TakeImage();
      case 1:
        if (hour_ - image_hour_ >= 2 && hour_ - image_hour_ < kWeekHours - 30)
          GoBack(static_cast<Rollback>(Below(4)));
        return;
      case 2:
        if (clone_ == nullptr && jumps_ == 0) Clone();
        return;
      case 3:
        return TakeOver();
      case 4:
        return JumpClock(site);
      case 5:
        bucket.listed_of_each = 1 + Below(3);
        return;
      case 6:
        bucket.failure = absl::UnavailableError("down");
        PassHours(static_cast<int>(Below(30)));
        bucket.failure = absl::OkStatus();
        return;
      case 7:
      case 8:
      case 9:
      case 10:
        return PassHours(static_cast<int>(Below(100)));
      default:
        return site.Replace(static_cast<int>(Below(kColdFiles)));
    }
  }

  TestBucket bucket;
  ColdSite main{bucket, std::make_unique<Site>()};

 private:
  uint64_t Below(uint64_t bound) { return random_() % bound; }
  void Keep(BlobId id, int until) { kept_until_[id] = std::max(kept_until_[id], until); }

  // With a restart, so that the job has only the cluster's time to go by.
  void JumpClock(ColdSite& site) {
    if (&site != &main || clone_ != nullptr) return;
    ++jumps_;
    site.site->client.groups.system.AdvanceMs(365 * kOneDayMs);
    site.site->client.groups.namespaces.AdvanceMs(365 * kOneDayMs);
    site.Restart();
    PassHours(1);
  }

  std::mt19937_64 random_;
  std::unique_ptr<ColdSite> clone_;
  int hour_ = 0;
  int jumps_ = 0;
  Image image_;
  int image_hour_ = -kWeekHours;
  uint64_t image_round_ = 0;
  std::map<BlobId, int> kept_until_;
};

TEST_CASE("bucket: an expiry rule stays known while the rules cannot be read") {
  BucketHistory history;
  const auto known_after = [&](absl::StatusOr<std::string> expiry) {
    history.bucket.expiry = std::move(expiry);
    history.PassHours(25);
    return history.main.Report().sweep.listing().expiry_rule();
  };
  CHECK(known_after("a rule") == "a rule");
  CHECK(known_after(absl::UnavailableError("no answer")) == "a rule");
  CHECK(known_after("").empty());
}

TEST_CASE("bucket: sixteen objects are deleted at once") {
  BucketHistory history;
  const uint64_t now_ms = ClusterTimeMs(history.main.site->client).value();
  for (uint64_t number = 1; number <= 40; ++number)
    REQUIRE(history.main.Open().Put(BlobId::Make(kBucketGroups[0], now_ms, number), "orphan").ok());
  Mutex mu;
  CondVar changed;
  int running = 0;
  int most = 0;
  bool is_patient = true;
  history.bucket.before_delete = [&](const std::string& name) {
    if (!BlobOfObject(name).has_value()) return;
    MutexLock lock(mu);
    most = std::max(most, ++running);
    changed.SignalAll();
    while (most < 16 && is_patient) is_patient = changed.WaitForMs(mu, 20'000);
    --running;
  };
  history.PassHours(kWeekHours + 3 * 24);
  CHECK(most == 16);
  CHECK(history.bucket.CountData() == kColdFiles);
}

TEST_CASE("bucket: garbage and orphans are deleted after a week of rounds, and not before") {
  BucketHistory history;
  history.main.Replace(0);
  const uint64_t now_ms = ClusterTimeMs(history.main.site->client).value();
  REQUIRE(history.main.Open().Put(BlobId::Make(kBucketGroups[0], now_ms, 1), "orphan").ok());
  history.bucket.objects["cold-data/4000-notes"] = "of somebody else";
  history.PassHours(kWeekHours);
  CHECK(history.bucket.CountData() == kColdFiles + 2);
  CHECK(history.main.Report().sweep.listing().garbage().objects() == 2);
  history.PassHours(50);
  CHECK(history.bucket.CountData() == kColdFiles);
  // The config, a token, the notes, and three marks for each class.
  CHECK(history.bucket.objects.size() == kColdFiles + 9);
  CHECK(history.main.Report().sweep.listing().live().objects() == kColdFiles);
}

TEST_CASE("bucket: deletion stops after any way back in time, until an operator takes over") {
  const auto how = GENERATE(kDiskImages, kRecoverBoth, kRecoverFiles, kRecoverSystem);
  BucketHistory history;
  history.TakeImage();
  history.main.Replace(0);
  history.PassHours(3);
  history.GoBack(how);
  history.PassHours(kWeekHours + 60);
  CHECK(history.main.Report().sweep.stop() != pb::BucketSweep::NONE);
  CHECK(history.bucket.CountData() == kColdFiles + 1);
  history.TakeOver();
  history.PassHours(kWeekHours + 60);
  CHECK(history.bucket.CountData() == kColdFiles);
}

TEST_CASE("bucket: a cluster that replaces every file deletes nothing of its clone") {
  BucketHistory history;
  history.Clone();
  for (int file = 0; file < kColdFiles; ++file) history.main.Replace(file);
  history.PassHours(kWeekHours + 60);
  CHECK(history.main.Report().sweep.stop() == pb::BucketSweep::OTHER_WRITER);
  CHECK(history.bucket.CountData() == 2 * kColdFiles);
}

TEST_CASE("bucket: a listing finds lost objects, but is not believed by itself") {
  BucketHistory history;
  history.bucket.listed_of_each = 2;
  history.PassHours(25);
  CHECK(history.main.Report().use.damaged().empty());
  const BlobId cut = *history.main.Live().begin();
  history.bucket.objects.at(ObjectName(cut)).pop_back();
  history.PassHours(25);
  REQUIRE(history.main.Report().use.damaged_size() == 1);
  CHECK(FromProto(history.main.Report().use.damaged(0)) == cut);
  for (int file = 0; file < kColdFiles; ++file) history.main.Replace(file);
  history.PassHours(1);
  CHECK(history.main.Report().use.damaged().empty());
}

TEST_CASE("bucket: a listing finds archived objects, which are forgotten once restored") {
  BucketHistory history;
  history.bucket.archived.insert(ObjectName(*history.main.Live().begin()));
  history.PassHours(25);
  CHECK(history.main.Report().use.archived_size() == 1);
  CHECK(history.main.Report().use.damaged().empty());
  history.bucket.archived.clear();
  history.PassHours(1);
  CHECK(history.main.Report().use.archived().empty());
}

TEST_CASE("bucket: a copy that lacks objects does not become the bucket") {
  BucketHistory history;
  TestBucket copy;
  copy.objects = history.bucket.objects;
  history.main.Replace(0);
  history.PassHours(1);
  const std::string endpoint = GENERATE("", "new");
  CHECK_THAT(copy.SetFor(history.main.Context(), "s3://cold", endpoint).ToString(),
             Catch::Contains("lacks objects that files use"));
  CHECK(history.main.Open().CheckIdentity() == absl::OkStatus());
}

TEST_CASE("bucket: no random history deletes an object that was live within a week", "[seeds]") {
  for (const int seed : SeedsToRun(0, 4)) {
    INFO("seed " << seed);
    BucketHistory history(seed);
    for (int step = 0; step < 60; ++step) history.Step();
    history.bucket.listed_of_each = 1;
    history.TakeOver();
    history.PassHours(kWeekHours + 60);
    CHECK(history.main.Report().use.damaged().empty());
    CHECK(history.bucket.CountData() == history.main.Live().size());
  }
}

}  // namespace
}  // namespace openefs::control::rollback_test
