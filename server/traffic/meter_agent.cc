#include "server/traffic/meter_agent.h"

#include <algorithm>
#include <map>
#include "common/limits.h"
#include "common/timers.h"
#include "metadata/client/execute_one.h"

namespace openefs::traffic {
namespace {

constexpr int64_t kRoundMs = 1'000;
constexpr int kRoundsOfReports = 4;
// Connections without requests are told at least once in every minute.
constexpr int kRoundsOfIdleReports = 10 * kRoundsOfReports;
constexpr int64_t kFarewellMs = 500;

}  // namespace

MeterAgent::MeterAgent(uint64_t front_end, FlowTable* flows, metadata::MetadataClient* client)
    : front_end_(front_end), flows_(flows), client_(client), thread_([this] { Run(); }) {}

MeterAgent::~MeterAgent() {
  signal_->Stop();
  thread_.join();
  GatherReports(false);
  GatherReads();
  if (unsent_.empty()) return;
  const auto patience = std::make_shared<StopSignal>();
  Timers::Get().RunAfter(kFarewellMs, [patience] { patience->Stop(); });
  (void)Send(patience);
}

void MeterAgent::Run() {
  for (uint64_t round = 1; signal_->Sleep(kRoundMs); ++round) {
    if (!Send(signal_)) continue;
    if (round % kRoundsOfReports == 0) GatherReports(round % kRoundsOfIdleReports == 0);
    GatherReads();
    (void)Send(signal_);  // the next round tries again
  }
}

void MeterAgent::GatherReports(bool with_idle) {
  std::map<FileSystemId, pb::RecordIo::Report> reports;
  for (const std::shared_ptr<Flow>& flow : flows_->All()) flow->TakeReport(&reports[flow->fs_id()]);
  pb::RecordIo* record = nullptr;
  for (auto& [fs_id, report] : reports) {
    if (!report.has_io() && !with_idle) continue;
    if (record == nullptr || record->reports_size() == kMaxIoReports) {
      record = unsent_.emplace_back().mutable_record_io();
      record->set_reporter(front_end_);
      record->set_sequence(++sequence_);
    }
    *record->add_reports() = std::move(report);
  }
}

void MeterAgent::GatherReads() {
  for (const std::shared_ptr<Flow>& flow : flows_->All()) {
    std::vector<InodeId> reads = flow->TakeReads();
    std::sort(reads.begin(), reads.end());  // as they lie in the store
    for (size_t i = 0; i < reads.size(); ++i) {
      if (i % kMaxLifecycleFiles == 0)
        unsent_.emplace_back().mutable_note_access()->set_fs_id(flow->fs_id());
      unsent_.back().mutable_note_access()->add_inodes(reads[i]);
    }
  }
}

// A group whose program or rules are older than meters refuses for good, and has no use for it.
bool MeterAgent::Send(const std::shared_ptr<StopSignal>& signal) {
  for (; !unsent_.empty(); unsent_.pop_front()) {
    const auto result =
        metadata::ExecuteOne(signal, *client_, kFirstNamespaceGroup, unsent_.front());
    const bool later =
        result.ok() ? result->error() == pb::FS_DELAY : !absl::IsInvalidArgument(result.status());
    if (later) return false;
  }
  return true;
}

}  // namespace openefs::traffic
