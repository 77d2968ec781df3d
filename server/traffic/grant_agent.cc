#include "server/traffic/grant_agent.h"

#include <utility>
#include "common/limits.h"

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
    flows_->scheduler().Tick(clock_->MonotonicNs());
    calls_.TakeAnswers(0);
    for (auto& [group, questions] : Gather()) {
      if (calls_.Awaits(group)) continue;
      for (Question& question : questions) Ask(group, std::move(question), gathered_ms - before_ms);
    }
    calls_.TakeAnswers(kIntervalMs / 4);
  }
}

std::map<GroupId, std::vector<GrantAgent::Question>> GrantAgent::Gather() {
  std::map<GroupId, std::vector<Question>> all;
  for (const std::shared_ptr<Flow>& flow : flows_->All()) {
    const std::optional<pb::ShareThroughput::Demand> demand = flow->Tick();
    if (!demand.has_value()) continue;
    std::vector<Question>& questions = all[client_->GroupOf(flow->fs_id())];
    if (questions.empty() || questions.back().flows.size() == kMaxDemands) questions.emplace_back();
    *questions.back().share.add_demands() = *demand;
    questions.back().flows.push_back(flow);
  }
  return all;
}

void GrantAgent::Ask(GroupId group, Question question, int64_t elapsed_ms) {
  question.share.set_front_end(front_end_);
  question.share.set_elapsed_ms(static_cast<uint32_t>(elapsed_ms));
  pb::Operation operation;
  *operation.mutable_share_throughput() = std::move(question.share);
  calls_.Start(group, std::move(operation),
               [this, group, flows = std::move(question.flows)](const GroupCalls::Result& result) {
                 if (!result.ok() || result->grants().grants_size() != std::ssize(flows)) return;
                 for (int i = 0; const std::shared_ptr<Flow>& flow : flows) {
                   const pb::GrantsResult::Grant& grant = result->grants().grants(i++);
                   if (group == client_->GroupOf(flow->fs_id())) flow->SetRates(grant);
                 }
               });
}

}  // namespace openefs::traffic
