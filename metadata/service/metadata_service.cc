#include "metadata/service/metadata_service.h"

#include <atomic>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/disk_reserve.h"
#include "common/helm_release.h"
#include "common/log.h"
#include "common/paths.h"
#include "common/periodic_worker.h"
#include "common/random.h"
#include "common/store_directory.h"
#include "common/worker_pool.h"
#include "metadata/cache/row_cache.h"
#include "metadata/contract/served_rules.h"
#include "metadata/kv/rocks_kv.h"
#include "metadata/kv/rocks_store.h"
#include "metadata/mirror/disk_survey.h"
#include "metadata/mirror/mirror.h"
#include "metadata/mirror/restore_store.h"
#include "metadata/mirror/witness.h"
#include "metadata/service/clock_watch.h"
#include "metadata/service/condemned_store.h"
#include "metadata/service/group.h"
#include "metadata/service/group_table.h"
#include "metadata/service/held_garbage.h"
#include "metadata/service/limit_uses.h"
#include "metadata/service/live_check.h"
#include "metadata/service/request_check.h"
#include "metadata/service/root_key_use.h"
#include "metadata/service/service_metrics.h"
#include "metadata/service/store_scrubber.h"
#include "replication/node/rebuild/quorum_recovery.h"
#include "replication/node/snapshot/snapshot_files.h"

namespace openefs::metadata {
namespace {

// Often enough that a data node is set down soon after its timeout, seldom enough to cost nothing.
constexpr int64_t kTendMs = 200;

constexpr size_t kMaxJobsQueued = kMaxReadsInFlight;

// A quiet group is tended in one of so many rounds.
constexpr uint64_t kRoundsOfQuiet = 25;
// The pause between two surveys of the files. A store's size is taken in one of so many.
constexpr int64_t kSurveyMs = 1'000;
constexpr uint64_t kSurveysOfSize = 20;
// A store that cannot be opened is tried again after so long.
constexpr int64_t kOpenAgainMs = 10'000;

// A start waits so long for data disks to be mounted, then for their answers, and then for a mirror
// that writes can wait for. After that it goes on without.
constexpr int64_t kLateDiskMs = 10'000;
constexpr int64_t kReadMirrorMs = 10'000;
constexpr int64_t kResumeMirrorMs = 10'000;

// Packing needs time to begin, and the space of packed files needs time to return.
bool WantsPacking(uint64_t free_bytes, uint64_t capacity_bytes, uint64_t reserve_bytes) {
  return free_bytes / 2 < reserve_bytes + capacity_bytes / 20;
}

class Service final : public MetadataService {
 public:
  Service(MetadataServiceOptions options, replication::Transport* transport, const Clock* clock)
      : options_(std::move(options)), transport_(transport), clock_(clock) {}

  ~Service() override { Stop(); }

  absl::Status Start() override {
    OPENEFS_CHECK(node_ == nullptr);
    if (absl::Status opened = OpenStores(); !opened.ok()) return WithRemedy(opened);
    if (absl::Status started = node_->Start(); !started.ok()) return WithRemedy(started);
    started_ = true;
    CheckSpace();
    if (!options_.mirror_directory.empty()) StartMirror();
    scrubber_.Start(node_.get(), std::bind_front(&Service::RestartToHeal, this));
    tender_.Start("meta-tend", 0, [this] {
      Tend();
      return kTendMs;
    });
    surveyor_.Start("meta-survey", 0, [this, survey = uint64_t{0}]() mutable {
      SurveyFiles(++survey);
      return kSurveyMs;
    });
    serving_.store(true, std::memory_order_release);
    return absl::OkStatus();
  }

  void Stop() override {
    serving_.store(false, std::memory_order_release);
    tender_.Stop();
    surveyor_.Stop();
    check_.Stop();
    scrubber_.Stop();
    // In this order everything under way is answered: proposals and barriers by the node, reads
    // that have passed their barrier by the workers.
    if (started_) node_->Stop();
    for (const auto* entry : groups_.AllHere()) entry->group->EndWaits();
    for (const auto* entry : groups_.AllHere()) entry->group->DrainTurns();
    if (workers_ != nullptr) workers_->Stop();
    // What waits in memory goes to the stores, so that a clean stop leaves nothing to replay.
    for (const auto* entry : groups_.AllHere()) (void)entry->group->WriteBack();
    if (mirror_ != nullptr) mirror_->Stop();
  }

  void Execute(SharedRequest request, SegmentCallback done) override {
    if (!serving_.load(std::memory_order_acquire)) {
      return done(NotRunning());
    }
    const size_t bytes = request->ByteSizeLong();
    if (absl::Status sound = CheckRequest(*request, bytes); !sound.ok()) return done(sound);
    Group* const group = groups_.Find(request->group());
    if (group == nullptr) return done(groups_.Elsewhere(request->group()));
    if (mirror_ != nullptr && AsksForGarbage(*request) && group->leads() && mirror_->IsBehind())
      return done(AnswerWithoutGarbage(*request));
    // The file audit log must not take the space that is left for clients.
    if (request->has_audit() && (low_space_ || node_->LacksRoom(request->group()))) {
      auto marked = std::make_shared<pb::SegmentRequest>(*request);
      marked->mutable_audit()->set_lacks_room(true);
      request = std::move(marked);
    }
    group->Execute(std::move(request), bytes, std::move(done));
  }

  void FollowPlacement(const pb::ClusterState& state) override { groups_.SetPlacement(state); }

  void NoteCutOffDataNodes(const std::set<NodeId>& nodes) override {
    if (!serving_.load(std::memory_order_acquire)) return;
    if (Group* group = groups_.Find(kSystemGroup)) group->roster()->NoteCutOffDataNodes(nodes);
  }

  MetadataStatus Status() const override {
    MetadataStatus status;
    status.node_id = options_.node_id;
    status.az = options_.az;
    status.cluster_id = options_.cluster_id;
    status.lease_ms = options_.lease_ms;
    status.configured = options_.configured;
    status.full = reserve_.full();
    status.low_space = low_space_;
    status.wants_packing = wants_packing_;
    status.free_bytes = free_bytes_;
    status.capacity_bytes = capacity_bytes_;
    status.reserve_bytes = options_.reserve_bytes;
    status.volume_id = volume_id_;
    status.directory = options_.directory;
    if (!serving_.load(std::memory_order_acquire)) return status;
    if (mirror_ != nullptr) status.mirror = mirror_->Status();
    status.root_keys = root_keys_->CountKeys();
    status.node = node_->State();
    for (const auto* entry : groups_.AllHere()) {
      replication::GroupStatus group = node_->Status(entry->id);
      if (IsPlacedGroup(entry->id) && !group.placed) continue;  // its life is not known yet
      status.groups.push_back(std::move(group));
      if (entry->id == kSystemGroup && entry->group->SurelyLeads()) {
        status.sick_data_disks = entry->group->roster()->SickDataDisks();
        status.cut_off_data_nodes = entry->group->roster()->CutOffDataNodes();
      }
      (status.machines[entry->id] = entry->group->Machine()).store_bytes = entry->store_bytes;
      status.machines[entry->id].damage = scrubber_.DamageOf(entry->id);
    }
    return status;
  }

  std::vector<pb::LimitUse> Limits() const override {
    std::vector<pb::LimitUse> limits;
    if (!serving_.load(std::memory_order_acquire)) return limits;
    for (const auto* entry : groups_.AllHere()) {
      Group& group = *entry->group;
      if (!group.leads()) continue;
      const std::vector<pb::LimitUse> uses = LimitsOfGroup(group.Snapshot(), entry->id);
      limits.insert(limits.end(), uses.begin(), uses.end());
      for (pb::LimitUse& use : group.ClientLimits()) limits.push_back(std::move(use));
    }
    return limits;
  }

  absl::StatusOr<pb::StoreCheckStatus> CheckStore(const pb::StoreCheckRequest& request) override {
    if (!serving_.load(std::memory_order_acquire)) {
      return absl::UnavailableError("the metadata service is not running");
    }
    if (request.id() != 0) return check_.Ask(request.id());
    Group* const group = groups_.Find(request.group());
    if (group == nullptr) {
      return absl::InvalidArgumentError(absl::StrCat("no group ", request.group(), " here"));
    }
    return check_.Begin([group] { return group->Snapshot(); },
                        {.memory_bytes = options_.fsck_memory_bytes,
                         .scratch_directory = directory_->path(),
                         .has_room = [this] { return !low_space_; }});
  }

  void ChangeMembers(GroupId group, replication::MemberChange change,
                     replication::MemberCallback done) override {
    if (!serving_.load(std::memory_order_acquire)) return done(NotRunning());
    node_->ChangeMembers(group, std::move(change), std::move(done));
  }
  void TransferLeadership(GroupId group, NodeId to, replication::MemberCallback done) override {
    if (!serving_.load(std::memory_order_acquire)) return done(NotRunning());
    node_->TransferLeadership(group, to, std::move(done));
  }
  void HandOver(int64_t timeout_ms) override {
    if (serving_.load(std::memory_order_acquire)) node_->HandOver(timeout_ms);
  }

 private:
  static absl::Status NotRunning() {
    return absl::UnavailableError("the metadata service is not running");
  }

  // With a mirror, a file that does not fit the keys or the configuration is probably damaged.
  absl::Status WithRemedy(absl::Status failure) const {
    if (options_.address.empty()) return failure;  // `openefs dev` has no command for that
    const auto has_usable_mirror = [this] {
      const absl::StatusOr<std::string> copy = FindMirrorCopy(files_);
      return copy.ok() && CheckIdentityFiles(files_, *copy).ok();
    };
    const bool is_damage =
        absl::IsDataLoss(failure) || (absl::IsFailedPrecondition(failure) && has_usable_mirror());
    if (!is_damage) return failure;
    return {failure.code(),
            absl::StrCat(failure.message(), ". Unless other hosts have this metadata, run ",
                         FindHelmRelease()
                             ? absl::StrCat("`openefs cluster recover` as in ", kPodRunbook)
                             : "`systemctl stop openefs-metadata && openefs cluster recover`")};
  }

  NodeFiles ConfiguredFiles() const {
    return {options_.node_id, options_.cluster_id, options_.root_key, options_.directory,
            options_.mirror_directory};
  }

  absl::Status SurveyDataDisks() {
    survey_ = std::make_unique<DiskSurvey>(
        files_,
        options_.data_directories ? options_.data_directories() : std::vector<std::string>(),
        ExpectsWitness(files_) ? kLateDiskMs : 0, kReadMirrorMs);
    if (const SurveyedDisk* const newest = survey_->Newest()) files_ = newest->files;
    return CheckAgainstWitnesses(*survey_);
  }

  void StartMirror() {
    const auto groups = [this] {
      std::vector<GroupId> ids;
      for (const auto* entry : groups_.AllHere()) ids.push_back(entry->id);
      return ids;
    };
    const auto duplicate = [this](GroupId id, const std::string& to,
                                  const std::function<bool()>& stops) {
      if (const std::string damage = scrubber_.DamageOf(id); !damage.empty())
        return absl::DataLossError(damage);
      const absl::Status written = groups_.FindEntry(id)->group->WriteBack();
      return written.ok() ? scrubber_.EngineOf(id)->Duplicate(to, stops) : written;
    };
    const auto on_outdated = [this](const absl::Status& why) {
      serving_.store(false, std::memory_order_release);
      for (const auto* entry : groups_.AllHere()) node_->Fail(entry->id, why);
      if (options_.on_fatal) options_.on_fatal(WithRemedy(why));
    };
    mirror_ = std::make_unique<Mirror>(MirrorSource{ConfiguredFiles(), keys_.node, node_.get(),
                                                    &tee_, clock_, groups, duplicate,
                                                    options_.data_directories, on_outdated});
    mirror_->Start();
    if (survey_->Newest() != nullptr &&
        IsSoleVoter(options_.node_id, node_->Status(kSystemGroup).configuration))
      mirror_->AwaitCopy(kResumeMirrorMs);
  }

  // Without room it would not start again, so it serves what it can until an operator recovers it.
  void RestartToHeal(GroupId group, ScrubbableKv& store, const absl::Status& damage) {
    if (mirror_ == nullptr || !options_.on_restart_needed || !mirror_->CanRepair()) return;
    if (!CheckRoomForSecondStore(files_, group).ok()) return;
    store.MarkDamaged(damage);
    options_.on_restart_needed();
  }

  absl::Status OpenStores() {
    if (absl::Status current = SurveyDataDisks(); !current.ok()) return current;
    absl::StatusOr<std::unique_ptr<StoreDirectory>> directory =
        StoreDirectory::Open(options_.directory, files_.Owner("metadata"));
    if (!directory.ok()) return directory.status();
    directory_ = *std::move(directory);
    root_keys_ = std::make_unique<RootKeyUse>(directory_->path(), options_.root_key);
    std::error_code unknown;
    const bool is_new = !std::filesystem::exists(LogDirectory(), unknown) && !unknown;
    absl::StatusOr<NodeKeyPtr> node_key = root_keys_->OpenNodeKey(is_new);
    if (!node_key.ok()) return node_key.status();
    keys_ = {*std::move(node_key), options_.root_key};
    if (absl::Status current = CheckAgainstCopies(*survey_, keys_.node); !current.ok())
      return current;
    workers_ = std::make_unique<WorkerPool>(options_.read_threads, kMaxJobsQueued);
    SetRocksCacheBytes(options_.cache_bytes / 2);
    replication::ReplicaNodeOptions node_options;
    node_options.node_id = options_.node_id;
    node_options.cluster_id = options_.cluster_id;
    node_options.directory = LogDirectory();
    node_options.voters = options_.voters;
    node_options.address = options_.address;
    node_options.configured = options_.configured;
    node_options.az = options_.az;
    node_options.on_fatal = options_.on_fatal;
    node_options.election_ticks =
        static_cast<int>(options_.election_timeout_ms / node_options.tick_ms);
    node_options.read_leases = options_.read_leases;
    node_options.shares_disk = options_.shares_disk;
    node_options.snapshot_reserve_bytes = options_.reserve_bytes;
    node_options.segment_bytes = std::min(node_options.segment_bytes, LargestSegmentBytes());
    node_options.machine_bytes = [this](GroupId id) -> uint64_t {
      const GroupTable::Entry* const entry = groups_.FindEntry(id);
      return entry == nullptr ? 0 : entry->store_bytes.load();
    };
    if (!options_.mirror_directory.empty()) node_options.log_copy = &tee_;
    node_options.node_key = keys_.node;
    node_options.root_key = keys_.root;
    if (keys_.root != nullptr)
      node_options.root_key_proofs = [this] { return root_keys_->proofs(); };
    node_ = replication::MakeReplicaNode(std::move(node_options), transport_, clock_);
    if (absl::Status opened = AddGroups(); !opened.ok()) return opened;
    return root_keys_->Claim();  // before the log, which may be rebuilt
  }

  // The log always has a whole segment, and at times two. They must leave a small disk to the
  // stores.
  uint64_t LargestSegmentBytes() const {
    constexpr uint64_t kLeastSegmentBytes = uint64_t{16} << 20;
    std::error_code unknown;  // the capacity is then the largest number
    const uint64_t capacity = std::filesystem::space(options_.directory, unknown).capacity;
    const uint64_t usable = capacity - std::min(capacity, options_.reserve_bytes);
    return std::max(kLeastSegmentBytes, usable >> 23 << 20);  // an eighth, in whole MiB
  }

  std::string LogDirectory() const { return directory_->path() + "/log"; }
  std::string StoreOf(GroupId id) const { return absl::StrCat(directory_->path(), "/group-", id); }

  absl::Status AddGroups() {
    auto groups = replication::FindPlacedGroups(LogDirectory(), options_.node_id);
    if (!groups.ok()) return groups.status();
    for (const GroupId id : options_.groups) (*groups)[id] = true;
    for (const auto& [id, is_needed] : *groups) {
      const absl::Status done = is_needed ? AddGroup(id) : replication::RemoveTree(StoreOf(id));
      if (!done.ok()) return done;
    }
    return absl::OkStatus();
  }

  // A store that is missing must not begin empty while the mirror has it.
  absl::Status HealIfDamaged(GroupId id) {
    if (options_.mirror_directory.empty()) return absl::OkStatus();
    const absl::Status opened = HasRocksKv(StoreOf(id))
                                    ? OpenRocksKv(StoreOf(id), keys_).status()
                                    : absl::DataLossError(StoreOf(id) + " is missing");
    if (!absl::IsDataLoss(opened) && !absl::IsFailedPrecondition(opened)) return absl::OkStatus();
    const absl::Status healed = HealStore(files_, id, keys_);
    if (healed.ok() || absl::IsNotFound(healed)) return absl::OkStatus();
    return absl::DataLossError(absl::StrCat(opened.message(), "; ", healed.message()));
  }

  absl::Status AddGroup(GroupId id) {
    if (absl::Status healed = HealIfDamaged(id); !healed.ok()) return healed;
    absl::Status usable = CheckNotCondemned(StoreOf(id));
    if (!usable.ok() && !absl::IsFailedPrecondition(usable)) return usable;
    const auto opened = OpenGroup(id, &usable);
    if (!opened.ok()) return opened.status();
    node_->AddGroup(id, (*opened)->group->machine());
    if (!usable.ok()) node_->Rebuild(id, usable);
    return absl::OkStatus();
  }

  // `damage`: as OpenScrubbableKv.
  absl::StatusOr<GroupTable::Entry*> OpenGroup(GroupId id, absl::Status* damage = nullptr) {
    const std::string store = StoreOf(id);
    auto engine = OpenScrubbableKv(store, keys_, damage);
    if (!engine.ok()) return engine.status();
    ScrubbableKv* const rocks = engine->get();
    auto group = std::make_unique<Group>(Group::Parts{.id = id,
                                                      .node = node_.get(),
                                                      .workers = workers_.get(),
                                                      .clock = clock_,
                                                      .random = SystemRandom::Get(),
                                                      .store = store,
                                                      .flush_in_background = true,
                                                      .latest_time_ns = LatestTimeOf(id),
                                                      .first_rules = FirstRulesOf(id),
                                                      .low_space = &low_space_,
                                                      .space = [this] { return Space(); }},
                                         WithRowCache(*std::move(engine)), options_);
    if (absl::Status able = group->CheckRules(); !able.ok()) return able;
    scrubber_.Add(id, rocks);
    return groups_.Add(id, std::move(group));
  }

  // A placed group may move to any node, and all nodes know the rules of the system group.
  // Where the local replica lags, control raises the group before use (groups/prepare_group.h).
  std::function<uint32_t()> FirstRulesOf(GroupId group) const {
    if (!IsPlacedGroup(group)) return nullptr;
    return [this] { return std::max(SystemRules(), kOldestServedRules); };
  }
  uint32_t SystemRules() const {
    const Group* const system = groups_.Find(kSystemGroup);
    return system == nullptr ? 0 : system->Machine().rules;
  }

  // Null while the replica takes no part: its store may be damaged, and reading that ends the
  // process.
  std::unique_ptr<KvSnapshot> SystemSnapshot() const {
    const replication::GroupStatus status = node_->Status(kSystemGroup);
    if (status.leader == 0 || !status.rebuild.empty()) return nullptr;
    return groups_.Find(kSystemGroup)->Snapshot();
  }

  // Asked while it serves: then there are all groups.
  std::function<int64_t()> LatestTimeOf(GroupId group) const {
    if (group != kSystemGroup) return nullptr;
    return [this] { return LatestTimeNs(); };
  }
  int64_t LatestTimeNs() const {
    int64_t latest = 0;
    for (const auto* entry : groups_.AllHere()) latest = std::max(latest, entry->group->TimeNs());
    return latest;
  }

  void WatchClock() {
    const std::optional<int64_t> ahead_ms = node_->State().clock_ahead_ms;
    if (!ahead_ms.has_value()) return;
    SetClockAhead(options_.node_id, *ahead_ms);
    const ClockWatch::Say say = clock_watch_.Look(*ahead_ms, clock_->MonotonicMs());
    if (say == ClockWatch::Say::kNothing) return;
    const bool off = say == ClockWatch::Say::kOff;
    Log(off ? LogLevel::kWarning : LogLevel::kInfo,
        off ? "metadata.clock_off" : "metadata.clock_right",
        {{"node", options_.node_id}, {"ahead_ms", *ahead_ms}});
  }

  Group::Space Space() const {
    const uint64_t free_bytes = free_bytes_;
    return {.spare_bytes = free_bytes - std::min<uint64_t>(free_bytes, kept_bytes_),
            .has_half_reserve = free_bytes >= options_.reserve_bytes / 2};
  }

  void CheckSpace() {
    std::error_code unknown;  // that the disk does not say is no reason to refuse anything
    const auto space = std::filesystem::space(options_.directory, unknown);
    free_bytes_ = options_.free_bytes ? options_.free_bytes()
                  : unknown           ? UINT64_MAX
                                      : space.available;
    const uint64_t capacity = unknown ? 0 : space.capacity;
    capacity_bytes_ = capacity;
    if (volume_id_ == 0) volume_id_ = VolumeIdOf(options_.directory);
    kept_bytes_ = KeptBytes(capacity, options_.reserve_bytes);
    low_space_ = IsLowOnSpace(free_bytes_, capacity, options_.reserve_bytes, low_space_);
    wants_packing_ = WantsPacking(free_bytes_, capacity, options_.reserve_bytes);
    ShowSpace(options_.node_id, free_bytes_, reserve_.full());
    CompactDeletedRows(free_bytes_ / 2 < options_.reserve_bytes);  // before writers are refused
    if (!reserve_.Note(free_bytes_)) return;
    const bool full = reserve_.full();
    Log(full ? LogLevel::kWarning : LogLevel::kInfo,
        full ? "metadata.disk_full" : "metadata.disk_has_room",
        {{"node", options_.node_id},
         {"directory", options_.directory},
         {"free_bytes", free_bytes_.load()},
         {"reserve_bytes", options_.reserve_bytes}});
    node_->SetFull(full);
  }

  // Opening a store takes several syncs, so one is opened in a round.
  void PlaceGroups() {
    const auto placement = groups_.placement();
    bool has_opened = false;
    for (const auto& [id, record] : *placement) {
      const bool belongs = absl::c_linear_search(record.nodes(), options_.node_id) ||
                           absl::c_linear_search(record.leaving(), options_.node_id);
      GroupTable::Entry* entry = groups_.FindEntry(id);
      if (entry != nullptr) entry->is_here = node_->Status(id).placed;
      if (belongs == (entry != nullptr && entry->is_here)) continue;
      if (!belongs && !replication::MayDropReplica(node_->Status(kSystemGroup), node_->Status(id),
                                                   options_.node_id)) {
        continue;
      }
      if (entry == nullptr && !has_opened) {
        entry = OpenPlacedGroup(id);
        has_opened = entry != nullptr;
      }
      if (entry == nullptr) continue;
      node_->Place({id,
                    entry->group->machine(),
                    {record.first_voters().begin(), record.first_voters().end()},
                    belongs});
    }
  }

  GroupTable::Entry* OpenPlacedGroup(GroupId id) {
    if (clock_->MonotonicMs() < open_again_ms_[id]) return nullptr;
    const auto opened = OpenGroup(id);
    if (opened.ok()) return *opened;
    open_again_ms_[id] = clock_->MonotonicMs() + kOpenAgainMs;
    Log(LogLevel::kError, "metadata.group_not_opened",
        {{"node", options_.node_id}, {"group", id}, {"error", opened.status().ToString()}});
    return nullptr;
  }

  void TendGroups() {
    const std::vector<GroupTable::Entry*> all = groups_.AllHere();
    const size_t led = absl::c_count_if(
        all, [](const auto* entry) { return entry->id != kSystemGroup && entry->group->leads(); });
    ++round_;
    for (GroupTable::Entry* entry : all) {
      const uint64_t turn = round_ + entry->id;
      const bool rests = IsPlacedGroup(entry->id) && node_->Status(entry->id).quiet;
      if (rests) entry->group->ExpireWaits();
      if (!rests || turn % kRoundsOfQuiet == 0) entry->group->Tend(std::max<size_t>(led, 1));
    }
  }

  void Tend() {
    WatchClock();
    CheckSpace();
    PlaceGroups();
    TendGroups();
  }

  // This visits every file, and a store of 1 TB has over 100,000. Tend cannot wait for that: it
  // renews the front-ends' leases and notices dead data nodes.
  void SurveyFiles(uint64_t survey) {
    root_keys_->Look(clock_->MonotonicMs(), SystemRules(), [this] { return SystemSnapshot(); });
    for (GroupTable::Entry* entry : groups_.AllHere()) {
      if ((survey + entry->id) % kSurveysOfSize != 0) continue;
      entry->store_bytes = BytesBelow(StoreOf(entry->id));
    }
  }

  // Constant once started. Groups go before what they use.
  const MetadataServiceOptions options_;
  replication::Transport* const transport_;
  const Clock* const clock_;
  NodeFiles files_ = ConfiguredFiles();  // with the mirror that was the newest at the start
  std::unique_ptr<DiskSurvey> survey_;
  LogTee tee_;
  std::unique_ptr<StoreDirectory> directory_;
  std::unique_ptr<RootKeyUse> root_keys_;
  StoreKeys keys_;
  std::unique_ptr<WorkerPool> workers_;
  GroupTable groups_;
  std::unique_ptr<replication::ReplicaNode> node_;  // goes first: it uses the groups' machines

  std::unique_ptr<Mirror> mirror_;  // null: none is configured

  std::atomic<bool> low_space_ = false;
  std::atomic<bool> wants_packing_ = false;
  std::atomic<uint64_t> kept_bytes_ = 0;
  std::atomic<uint64_t> capacity_bytes_ = 0;
  std::atomic<uint64_t> volume_id_ = 0;
  DiskReserve reserve_{options_.reserve_bytes};
  std::atomic<uint64_t> free_bytes_{0};

  // The thread that starts and stops it.
  bool started_ = false;

  std::atomic<bool> serving_{false};
  LiveCheck check_{clock_};
  StoreScrubber scrubber_{options_.node_id, clock_};

  // The tender's thread only.
  ClockWatch clock_watch_;
  uint64_t round_ = 0;
  std::map<GroupId, int64_t> open_again_ms_;

  PeriodicWorker tender_;

  PeriodicWorker surveyor_;
};

}  // namespace

std::unique_ptr<MetadataService> MakeMetadataService(MetadataServiceOptions options,
                                                     replication::Transport* transport,
                                                     const Clock* clock) {
  return std::make_unique<Service>(std::move(options), transport, clock);
}

}  // namespace openefs::metadata
