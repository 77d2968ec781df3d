#include "metadata/client/shards/shard_client.h"

#include <deque>

#include "metadata/client/shards/completion.h"
#include "metadata/client/shards/journey.h"

namespace openefs::metadata {
namespace {

absl::StatusOr<pb::OperationResult> LastResultOf(ShardClient::Response response) {
  if (!response.ok()) return response.status();
  if ((*response)->results().empty()) return absl::InternalError("the reply has no result");
  return std::move(*(*response)->mutable_results()->rbegin());
}

Task<absl::StatusOr<std::vector<pb::OperationResult>>> LastResultsOf(
    std::deque<Awaited<ShardClient::Response>>& answers) {
  std::vector<pb::OperationResult> results;
  absl::Status failure;
  for (Awaited<ShardClient::Response>& answer : answers) {
    auto result = LastResultOf(co_await answer);
    failure.Update(result.status());
    if (result.ok()) results.push_back(*std::move(result));
  }
  if (!failure.ok()) co_return failure;
  co_return results;
}

}  // namespace

pb::SegmentRequest SegmentAt(const pb::FileRef& file, pb::Operation operation) {
  pb::SegmentRequest request = SegmentFor(file.fs_id(), std::move(operation));
  *request.mutable_registers()->mutable_current() = file;
  return request;
}

void ShardClient::Execute(pb::SegmentRequest request, SegmentCallback done) {
  if (request.operations().empty())
    return done(absl::InvalidArgumentError("empty operation batch"));
  Serve(std::move(request), std::move(done));
}

Background ShardClient::Serve(pb::SegmentRequest request, SegmentCallback done) {
  const auto self = shared_from_this();
  Response response = co_await RunJourney(*this, request);
  if (response.ok()) {
    const absl::Status completed = co_await Complete(*this, request, response->get());
    if (!completed.ok()) response = completed;
  }
  done(std::move(response));
}

Task<absl::StatusOr<std::vector<pb::OperationResult>>> ShardClient::ExecuteAll(
    std::vector<pb::SegmentRequest> requests) {
  std::deque<Awaited<Response>> answers;
  for (pb::SegmentRequest& request : requests)
    Execute(std::move(request), answers.emplace_back().Callback());
  co_return co_await LastResultsOf(answers);
}

Task<absl::StatusOr<std::vector<pb::OperationResult>>> ShardClient::AskAll(
    std::vector<pb::SegmentRequest> requests) {
  std::deque<Awaited<Response>> answers;
  for (pb::SegmentRequest& request : requests) {
    transport_.send(std::make_unique<pb::SegmentRequest>(std::move(request)),
                    answers.emplace_back().Callback());
  }
  co_return co_await LastResultsOf(answers);
}

Task<ShardClient::Response> ShardClient::Send(pb::SegmentRequest request) {
  Awaited<Response> answer;
  transport_.send(std::make_unique<pb::SegmentRequest>(std::move(request)), answer.Callback());
  Response response = co_await answer;
  if (response.ok() && (*response)->results().empty())
    co_return absl::InternalError("the reply has no result");
  co_return response;
}

Task<absl::StatusOr<pb::OperationResult>> ShardClient::Ask(pb::SegmentRequest request) {
  co_return LastResultOf(co_await Send(std::move(request)));
}

Task<absl::Status> ShardClient::Step(Settlement& settlement) {
  const auto result = co_await Ask(settlement.Next());
  if (!result.ok()) co_return result.status();
  if (result->error() != pb::FS_OK)
    co_return absl::UnavailableError("a shard failed to resolve a transaction: " +
                                     pb::FsError_Name(result->error()));
  settlement.Take(*result);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<bool>> ShardClient::Settle(Settlement settlement) {
  const int legs = settlement.known_legs();
  Awaited<absl::Status> end;
  while (!AwaitEnd(settlement, legs, end.Callback())) {
    settlement = Furthest(std::move(settlement));
    const absl::Status asked = co_await Step(settlement);
    if (!asked.ok()) co_return asked;
    if (settlement.is_undecided()) co_return true;
  }
  const absl::Status ended = co_await end;
  if (!ended.ok()) co_return ended;
  co_return false;
}

Settlement ShardClient::Furthest(Settlement settlement) {
  constexpr size_t kMostFollowed = 256;
  if (!settlement.is_long() || settlement.is_decided()) return settlement;
  MutexLock lock(mu_);
  if (furthest_.size() > kMostFollowed) furthest_.clear();
  settlement.Share(&furthest_[settlement.id()]);
  return settlement;
}

bool ShardClient::AwaitEnd(const Settlement& settlement, int legs, Waiters::mapped_type done) {
  {
    MutexLock lock(mu_);
    const bool has_begun = ending_.contains(settlement.id());
    if (!has_begun && !settlement.is_decided()) return false;
    ending_[settlement.id()].emplace(legs, std::move(done));
    if (has_begun) return true;
  }
  EndLegs(settlement);
  return true;
}

Background ShardClient::EndLegs(Settlement settlement) {
  const auto self = shared_from_this();
  absl::Status status;
  while (status.ok() && !settlement.done()) {
    status = co_await Step(settlement);
    Wake(settlement, status);
  }
}

void ShardClient::Wake(const Settlement& settlement, const absl::Status& status) {
  const bool is_over = !status.ok() || settlement.done();
  Waiters woken;
  {
    MutexLock lock(mu_);
    Waiters& waiters = ending_.at(settlement.id());
    while (!waiters.empty() && (is_over || waiters.begin()->first <= settlement.ended_legs()))
      woken.insert(waiters.extract(waiters.begin()));
    if (is_over) ending_.erase(settlement.id());
  }
  for (const auto& [legs, done] : woken) done(status);
}

// What fails here is done by whoever meets a lock of the transaction, or by the job tend_shards.
Background ShardClient::SettleLater(Settlement settlement) {
  const auto self = shared_from_this();
  (void)co_await Settle(std::move(settlement));
}

Task<bool> ShardClient::Sleep(int64_t ms) {
  Awaited<bool> over;
  transport_.after(ms, [done = over.Callback()] { done(true); });
  co_return co_await over;
}

}  // namespace openefs::metadata
