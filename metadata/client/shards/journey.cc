#include "metadata/client/shards/journey.h"

#include <algorithm>

#include "common/metrics/metrics.h"
#include "common/shards.h"
#include "metadata/client/routing.h"
#include "metadata/client/shards/quota_lending.h"
#include "metadata/contract/client_id.h"
#include "metadata/contract/legs.h"
#include "metadata/contract/mutations.h"
#include "metadata/contract/part_refs.h"
#include "metadata/contract/shard_choice.h"

namespace openefs::metadata {
namespace {

using IfUndecided = Settlement::IfUndecided;
using Response = ShardClient::Response;

// Then the NFS client hears NFS4ERR_DELAY, as when a group has no leader.
constexpr int64_t kPatienceMs = 20'000;
// A transaction in the way that has not come further for so long is taken for orphaned, and
// aborted.
constexpr int64_t kOrphanedMs = 1'000;
// One that visits all shards outlasts an election, because it is costly to begin anew.
constexpr int64_t kLongOrphanedMs = 3'000;
constexpr int64_t kLongestPauseMs = 32;

metrics::Counter* DetoursOfKind(const char* kind) {
  return &metrics::GetCounter(
      "openefs_shard_detours_total",
      "Operations on Max I/O file systems that a shard redirected or deferred", {{"kind", kind}});
}

void Count(const pb::Detour& detour) {
  static const std::array<metrics::Counter*, 6> kCounters = {
      DetoursOfKind("onward"),      DetoursOfKind("locked"), DetoursOfKind("aborted"),
      DetoursOfKind("new_session"), DetoursOfKind("rest"),   DetoursOfKind("frozen")};
  static metrics::Counter* const kShortfalls = DetoursOfKind("quota");
  if (detour.has_shortfall()) return kShortfalls->Add();
  kCounters.at(detour.kind_case() - pb::Detour::kOnward)->Add();
}

// A client that only looks at names and attributes leaves no trace in a shard.
bool NeedsSession(const pb::SegmentRequest& request) {
  const auto names_state = [](const pb::Operation& operation) {
    return operation.has_read_plan() || operation.has_seek() || operation.has_lock_test() ||
           operation.has_test_stateid();
  };
  return request.tell_overtaken() || SegmentMutates(request) ||
         std::ranges::any_of(request.operations(), names_state);
}

bool MakesDirectory(const pb::Operation& operation) {
  return operation.create().type() == pb::DIRECTORY;
}

// The name, if the COMPOUND begins with a directory's handle and an operation on one of its names.
const std::string* FirstNameOf(const pb::SegmentRequest& request) {
  if (request.registers().has_current() || request.tell_overtaken() ||
      request.operations_size() < 2 || !request.operations(0).has_put_file())
    return nullptr;
  const pb::Operation& operation = request.operations(1);
  if (operation.has_lookup()) return &operation.lookup().name();
  if (operation.has_create()) return &operation.create().name();
  if (operation.has_remove()) return &operation.remove().name();
  return operation.has_open() && operation.open().claim() == pb::Open::NULL_NAME
             ? &operation.open().name()
             : nullptr;
}

// Null also if that name's part would lie in the directory's own shard. A shortcut saves nothing
// there, and a copy that took it would not find the note of one that did not.
const std::string* NameForShortcut(const pb::SegmentRequest& request) {
  const std::string* name = FirstNameOf(request);
  if (name == nullptr) return nullptr;
  const pb::FileRef& directory = request.operations(0).put_file().file();
  if (directory.snapshot() != 0) return nullptr;  // it may have other old names, or no parts
  return ShardOfName(request.fs_id(), *name) != ShardOf(directory.inode()) ? name : nullptr;
}

class Journey {
 public:
  Journey(ShardClient& client, const pb::SegmentRequest& request)
      : client_(client), request_(request) {}

  Task<Response> Run();

 private:
  void Begin();
  void BeginInPart();
  bool BeginsAgain();
  Task<absl::Status> Hop();
  pb::SegmentRequest NextSegment() const;
  Task<absl::StatusOr<bool>> HasReadRightly(const pb::SegmentResponse& response);
  std::optional<Settlement> TakeResults(pb::SegmentResponse& response);
  Settlement OwnSettlement() const;
  Task<absl::Status> Follow(pb::Detour detour);
  void GoOn(pb::Onward onward);
  Task<absl::Status> GiveUpLocks();
  Task<absl::Status> TurnBack();
  Task<absl::Status> WaitFor(pb::Leg blocker);
  void NoteHolder(uint64_t client);
  bool MayAbort(const pb::Leg& blocker) const;
  Task<absl::Status> SitOut(pb::Rest rest);
  Task<absl::Status> Borrow(pb::QuotaShortfall shortfall);
  Task<absl::Status> Admit(uint64_t dismissals);
  Task<bool> Pause();

  const pb::FileRef& first_file() const { return request_.operations(0).put_file().file(); }

  ShardClient& client_;
  const pb::SegmentRequest& request_;
  const FileSystemId fs_ = request_.fs_id();
  const bool mutates_ = SegmentMutates(request_);
  const std::string* const first_name_ = NameForShortcut(request_);
  // Not null: the first handle is of a spread directory that was known before the first hop.
  std::shared_ptr<Shortcut> shortcut_ =
      first_name_ != nullptr ? client_.spread().Find(first_file()) : nullptr;

  pb::SegmentResponse response_;  // so far
  bool has_ended_ = false;
  bool began_in_part_ = false;
  bool sends_session_ = false;  // also with reads that need none
  InodeId lost_ = 0;            // the file for which it last began again

  // Of the first operation without a result.
  pb::Onward stop_;         // where it goes next
  pb::Onward origin_;       // where it took its first loan
  uint64_t departure_ = 0;  // digest of the crossing with which it left the origin
  pb::Travel travel_;       // without the crossing

  uint64_t blocker_ = 0;
  uint64_t blocker_client_ = 0;
  int blocker_legs_ = 0;
  int64_t blocked_since_ms_ = 0;
  int64_t pause_ms_ = 1;
};

Task<Response> Journey::Run() {
  const int64_t give_up_ms = client_.NowMs() + kPatienceMs;
  const bool may_cut = shortcut_ != nullptr &&
                       shortcut_->Allows(*first_name_, mutates_ ? &request_.slot() : nullptr);
  may_cut ? BeginInPart() : Begin();
  while (!has_ended_ || BeginsAgain()) {
    if (client_.NowMs() > give_up_ms + kPatienceMsPerPart * stop_.crossing().locked_parts())
      co_return absl::UnavailableError("the shards are too busy");
    const absl::Status hopped = co_await Hop();
    if (!hopped.ok()) co_return hopped;
  }
  co_return std::make_unique<pb::SegmentResponse>(std::move(response_));
}

// All copies of a request that may leave a trace begin in the same shard.
void Journey::Begin() {
  has_ended_ = began_in_part_ = false;
  response_.Clear();
  *response_.mutable_registers() = request_.registers();
  const bool is_bound = request_.has_slot() && (mutates_ || request_.tell_overtaken());
  stop_.Clear();
  stop_.set_shard(ShardNumber(is_bound ? fs_ : FirstShardOf(fs_, request_)));
}

// As if the directory's own shard had sent the request on.
void Journey::BeginInPart() {
  Begin();
  began_in_part_ = true;
  response_.add_results();
  *response_.mutable_registers()->mutable_current() = first_file();
  stop_.set_shard(ShardOfName(fs_, *first_name_));
  stop_.mutable_crossing()->set_current_in_part(true);
  if (shortcut_ != nullptr) stop_.mutable_crossing()->set_epoch(shortcut_->epoch());
}

// FS_STALE is not always the last word.
bool Journey::BeginsAgain() {
  const int last = response_.results_size() - 1;
  if (response_.results(last).error() != pb::FS_STALE) return false;
  if (began_in_part_ && last == 1) {  // it is the handle that is stale
    response_.mutable_results()->DeleteSubrange(0, 1);
    return false;
  }
  // A copy may have gone straight to a part, before the directory was removed.
  if (last == 0 && mutates_ && first_name_ != nullptr && request_.has_slot()) {
    BeginInPart();
    return true;
  }
  // The file that a name led to has gone since, and another one may have that name by now.
  const bool followed_name = last > 0 && request_.operations(last - 1).has_lookup() &&
                             !request_.operations(last).has_put_file();
  const InodeId lost = response_.registers().current().inode();
  if (mutates_ || !followed_name || std::exchange(lost_, lost) == lost) return false;
  Begin();
  return true;
}

Task<absl::Status> Journey::Hop() {
  pb::SegmentRequest segment = NextSegment();
  const bool lacks_session = request_.has_slot() && !segment.has_slot();
  const Response answer = co_await client_.Send(std::move(segment));
  if (!answer.ok()) co_return answer.status();
  pb::SegmentResponse& response = **answer;
  // Only with the session can a shard tell that it keeps a removed file for this client.
  if (lacks_session && response.results().rbegin()->error() == pb::FS_STALE) {
    sends_session_ = true;
    co_return absl::OkStatus();
  }
  if (!response.passed().empty()) {
    const absl::StatusOr<bool> holds = co_await HasReadRightly(response);
    if (!holds.ok() || !*holds) co_return holds.status();
  }
  if (response.has_busy_directory()) client_.spread().Spread(response.busy_directory());
  has_ended_ = response.results().rbegin()->error() != pb::FS_DETOUR;
  pb::Detour detour = response.results().rbegin()->detour();
  if (!has_ended_) response.mutable_results()->RemoveLast();
  std::optional<Settlement> settlement = TakeResults(response);
  if (settlement.has_value()) client_.SettleLater(*std::move(settlement));
  if (has_ended_) co_return absl::OkStatus();
  co_return co_await Follow(std::move(detour));
}

pb::SegmentRequest Journey::NextSegment() const {
  pb::SegmentRequest segment = request_;
  RouteToFileSystem(ShardId(fs_, stop_.shard()), &segment);
  segment.mutable_operations()->DeleteSubrange(0, response_.results_size());
  segment.set_first_operation_index(request_.first_operation_index() + response_.results_size());
  *segment.mutable_registers() = response_.registers();
  *segment.mutable_travel() = travel_;
  segment.mutable_travel()->set_can_rest(true);
  *segment.mutable_travel()->mutable_crossing() = stop_.crossing();
  if (std::ranges::any_of(segment.operations(), MakesDirectory)) {
    for (const uint32_t shard : client_.CrowdedShards(fs_))
      segment.mutable_travel()->add_crowded_shards(shard);
  }
  if (!segment.has_slot() || stop_.shard() == 0) return segment;
  const std::string& session_id = request_.slot().session_id();
  if (sends_session_ || NeedsSession(segment)) {
    segment.mutable_slot()->set_session_id(SessionInShard(session_id, stop_.shard()));
  } else {
    segment.clear_slot();
    segment.set_host(ClientOfSession(session_id));
  }
  return segment;
}

// A transaction that is undecided now was so when the segment read past its locks.
Task<absl::StatusOr<bool>> Journey::HasReadRightly(const pb::SegmentResponse& response) {
  for (const pb::Leg& leg : response.passed()) {
    const absl::StatusOr<bool> is_undecided =
        co_await client_.Settle({fs_, leg, IfUndecided::kLeave});
    if (!is_undecided.ok() || !*is_undecided) co_return is_undecided;
  }
  co_return true;
}

// Returns what is left to do for the transaction of the first result.
std::optional<Settlement> Journey::TakeResults(pb::SegmentResponse& response) {
  if (response.has_registers()) response_.mutable_registers()->Swap(response.mutable_registers());
  if (response.overtaken()) response_.set_overtaken(true);
  if (response.results().empty()) return std::nullopt;
  for (pb::OperationResult& result : *response.mutable_results())
    response_.add_results()->Swap(&result);
  std::optional<Settlement> settlement;
  if (response.has_decided()) {
    settlement.emplace(fs_, response.decided(), IfUndecided::kLeave);
  } else if (stop_.crossing().transaction() != 0) {
    settlement = OwnSettlement();
  }
  stop_.clear_crossing();
  travel_.Clear();
  return settlement;
}

// Another copy of the request may have brought the transaction further, so the shards are asked.
Settlement Journey::OwnSettlement() const {
  pb::Leg last;
  last.set_transaction(stop_.crossing().transaction());
  *last.mutable_route() = stop_.crossing().route();
  last.set_next(stop_.shard());
  return {fs_, std::move(last), IfUndecided::kAbort};
}

Task<absl::Status> Journey::Follow(pb::Detour detour) {
  if (detour.kind_case() == pb::Detour::KIND_NOT_SET)
    co_return absl::InternalError("unknown kind of redirect");
  Count(detour);
  if (detour.has_blocker()) co_return co_await WaitFor(detour.blocker());
  if (detour.has_dead_end()) co_return co_await TurnBack();
  if (detour.has_rest()) co_return co_await SitOut(detour.rest());
  if (detour.has_shortfall()) co_return co_await Borrow(detour.shortfall());
  if (detour.has_dismissals()) co_return co_await Admit(detour.dismissals());
  if (detour.has_frozen()) {
    co_await Pause();
    co_return absl::OkStatus();
  }
  GoOn(std::move(*detour.mutable_onward()));
  co_return absl::OkStatus();
}

void Journey::GoOn(pb::Onward onward) {
  if (shortcut_ != nullptr && onward.crossing().epoch() > shortcut_->epoch()) {
    client_.spread().Forget(first_file());
    shortcut_ = nullptr;
    if (began_in_part_ && response_.results_size() == 1) return Begin();
  }
  const bool enters_part =
      onward.crossing().current_in_part() && !stop_.crossing().current_in_part();
  if (enters_part && first_name_ != nullptr && response_.results_size() == 1) {
    if (shortcut_ == nullptr) client_.spread().NoteDetour(first_file(), onward.crossing().epoch());
    if (shortcut_ != nullptr && mutates_) shortcut_->Permit(request_.slot());
  }
  if (stop_.crossing().loans().empty()) {
    origin_ = stop_;
    departure_ = DigestOf(onward.crossing());
  }
  stop_ = std::move(onward);
}

Task<absl::Status> Journey::GiveUpLocks() {
  if (stop_.crossing().transaction() == 0) co_return absl::OkStatus();
  const absl::StatusOr<bool> settled = co_await client_.Settle(OwnSettlement());
  co_return settled.status();
}

// The operation keeps its age, so that it comes to be the oldest, which nobody aborts.
Task<absl::Status> Journey::TurnBack() {
  const absl::Status given_up = co_await GiveUpLocks();
  if (!given_up.ok()) co_return given_up;
  travel_.set_dead_end(departure_);
  travel_.set_since_ms(stop_.crossing().since_ms());
  stop_ = origin_;
  co_await Pause();
  co_return absl::OkStatus();
}

// Most locks are gone after a pause, so only one that is met twice is looked into.
Task<absl::Status> Journey::WaitFor(pb::Leg blocker) {
  const bool is_new = std::exchange(blocker_, blocker.transaction()) != blocker.transaction();
  const int legs = client_.Furthest({fs_, blocker, IfUndecided::kLeave}).known_legs();
  if (std::exchange(blocker_legs_, legs) < legs || is_new) blocked_since_ms_ = client_.NowMs();
  if (is_new && blocker.client() != 0) NoteHolder(ClientInShard(blocker.client(), 0));
  const bool aborts = MayAbort(blocker);
  if (aborts || !is_new) {
    const auto is_undecided = co_await client_.Settle(
        {fs_, std::move(blocker), aborts ? IfUndecided::kAbort : IfUndecided::kLeave});
    if (!is_undecided.ok() || !*is_undecided) co_return is_undecided.status();
  }
  co_await Pause();
  co_return absl::OkStatus();
}

// Another client that is in the way twice in a row has rested meanwhile, so the pause was too long.
void Journey::NoteHolder(uint64_t client) {
  const bool is_own = client == ClientOfSession(request_.slot().session_id());
  if (std::exchange(blocker_client_, client) == client && !is_own) pause_ms_ = 1;
}

// Wound-wait (Rosenkrantz, Stearns and Lewis, 1978): whoever holds a lock waits only for older
// transactions, so waits form no circle. Clocks only choose who goes first.
bool Journey::MayAbort(const pb::Leg& blocker) const {
  const pb::Crossing& own = stop_.crossing();
  const bool is_older =
      own.transaction() != 0 && std::pair(own.since_ms(), own.transaction()) <
                                    std::pair(blocker.since_ms(), blocker.transaction());
  const int64_t orphaned_ms = blocker.is_long() ? kLongOrphanedMs : kOrphanedMs;
  return is_older || client_.NowMs() - blocked_since_ms_ >= orphaned_ms;
}

// Another copy of the request may commit before the abort, so only the next hop can tell whether
// the operation begins anew.
Task<absl::Status> Journey::SitOut(pb::Rest rest) {
  const absl::Status given_up = co_await GiveUpLocks();
  if (!given_up.ok()) co_return given_up;
  travel_.set_rested_until_ms(rest.until_ms());
  co_await client_.Sleep(rest.left_ms());
  co_return absl::OkStatus();
}

Task<absl::Status> Journey::Borrow(pb::QuotaShortfall shortfall) {
  const absl::StatusOr<bool> is_decided =
      co_await BorrowQuota(client_, ShardId(fs_, stop_.shard()), std::move(shortfall), &travel_);
  if (is_decided.ok() && !*is_decided) co_await Pause();
  co_return is_decided.status();
}

// Whatever the shard answers, the next hop finds out whether it knows the session.
Task<absl::Status> Journey::Admit(uint64_t dismissals) {
  const std::string& session_id = request_.slot().session_id();
  pb::Operation operation;
  operation.mutable_get_session()->set_session_id(session_id);
  auto result = co_await client_.Ask(SegmentFor(WholeFileSystem(fs_), operation));
  if (!result.ok()) co_return result.status();
  if (result->error() == pb::FS_BADSESSION) {
    *response_.add_results() = *result;
    has_ended_ = true;
    co_return absl::OkStatus();
  }
  if (result->error() != pb::FS_OK)
    co_return absl::UnavailableError("shard 0 did not return the session");
  operation.mutable_admit_guest()->set_session_id(SessionInShard(session_id, stop_.shard()));
  operation.mutable_admit_guest()->set_dismissals(dismissals);
  operation.mutable_admit_guest()->set_client_instance(result->session().client_instance());
  result = co_await client_.Ask(SegmentFor(ShardId(fs_, stop_.shard()), operation));
  if (!result.ok() || result->error() == pb::FS_OK || result->error() == pb::FS_NOT_SAME)
    co_return result.status();
  co_return absl::UnavailableError("the group of a shard has reached its limit of shadow clients");
}

Task<bool> Journey::Pause() {
  return client_.Sleep(std::exchange(pause_ms_, std::min(2 * pause_ms_, kLongestPauseMs)));
}

}  // namespace

Task<Response> RunJourney(ShardClient& client, const pb::SegmentRequest& request) {
  Journey journey(client, request);
  co_return co_await journey.Run();
}

}  // namespace openefs::metadata
