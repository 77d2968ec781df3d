#include "server/traffic/grant_agent.h"

#include <utility>
#include "common/limits.h"
#include "metadata/client/execute_one.h"

namespace openefs::traffic {

GrantAgent::GrantAgent(uint64_t front_end, FlowTable* flows, metadata::MetadataClient* client,
                       const Clock* clock)
    : front_end_(front_end), flows_(flows), client_(client), clock_(clock), thread_([this] {
        Run();
      }) {}

GrantAgent::~GrantAgent() {
  signal_->Stop();
  thread_.join();
}

void GrantAgent::Run() {
  constexpr int64_t kIntervalMs = 100;
  int64_t gathered_ms = clock_->MonotonicMs();
  while (signal_->Sleep(kIntervalMs)) {
    const int64_t before_ms = std::exchange(gathered_ms, clock_->MonotonicMs());
    for (Question& question : Gather()) Ask(std::move(question), gathered_ms - before_ms);
  }
}

std::vector<GrantAgent::Question> GrantAgent::Gather() {
  std::vector<Question> questions;
  for (std::shared_ptr<Flow>& flow : flows_->All()) {
    std::optional<pb::ShareThroughput::Demand> demand = flow->Tick();
    if (!demand.has_value()) continue;
    if (questions.empty() || questions.back().flows.size() == kMaxDemands) questions.emplace_back();
    *questions.back().share.add_demands() = *std::move(demand);
    questions.back().flows.push_back(std::move(flow));
  }
  return questions;
}

void GrantAgent::Ask(Question question, int64_t elapsed_ms) {
  question.share.set_front_end(front_end_);
  question.share.set_elapsed_ms(static_cast<uint32_t>(elapsed_ms));
  pb::Operation operation;
  *operation.mutable_share_throughput() = std::move(question.share);
  const auto result =
      metadata::ExecuteOne(signal_, *client_, kFirstNamespaceGroup, std::move(operation));
  if (!result.ok() || result->grants().grants_size() != std::ssize(question.flows)) return;
  for (int i = 0; const std::shared_ptr<Flow>& flow : question.flows) {
    flow->SetGrant(result->grants().grants(i++));
  }
}

}  // namespace openefs::traffic
