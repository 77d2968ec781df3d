#include "server/traffic/meter_agent.h"

#include <algorithm>
#include <map>
#include <utility>
#include "common/limits.h"
#include "common/shards.h"

namespace openefs::traffic {
namespace {

constexpr int64_t kRoundMs = 1'000;
constexpr int kRoundsOfReports = 4;
// Connections without requests are told at least once in every minute.
constexpr int kRoundsOfIdleReports = 10 * kRoundsOfReports;
constexpr int64_t kPatienceMs = 500;
// Notes for the shards of a group that is away. The files of further ones may turn cold early.
constexpr size_t kMostUnsent = 4'096;

}  // namespace

MeterAgent::MeterAgent(uint64_t front_end, FlowTable* flows, metadata::MetadataClient* client)
    : front_end_(front_end), flows_(flows), client_(client) {
  worker_.StartEvery("meter-agent", kRoundMs,
                     [this, round = uint64_t{0}]() mutable { Run(++round); });
}

MeterAgent::~MeterAgent() {
  worker_.Stop();
  for (const auto& [group, flows] : FlowsByGroup()) {
    GatherReports(group, flows, false);
    GatherReads(group, flows);
  }
  SendAll();
}

void MeterAgent::Run(uint64_t round) {
  calls_.TakeAnswers(0);
  for (const auto& [group, flows] : FlowsByGroup()) Gather(group, flows, round);
  SendAll();
}

void MeterAgent::Gather(GroupId group, const Flows& flows, uint64_t round) {
  Unsent& unsent = unsent_[group];
  if (unsent.reports.empty()) {
    const uint64_t last = std::exchange(unsent.reported_round, round);
    const auto is_due = [&](uint64_t every) { return round / every > last / every; };
    if (is_due(kRoundsOfReports)) GatherReports(group, flows, is_due(kRoundsOfIdleReports));
  }
  if (unsent.own_notes > 0) return;
  GatherReads(group, flows);
  unsent.own_notes = unsent.notes.size();
}

std::map<GroupId, MeterAgent::Flows> MeterAgent::FlowsByGroup() const {
  std::map<GroupId, Flows> flows;
  for (const auto& flow : flows_->All()) flows[client_->GroupOf(flow->fs_id())].push_back(flow);
  return flows;
}

void MeterAgent::GatherReports(GroupId group, const Flows& flows, bool with_idle) {
  std::map<FileSystemId, pb::RecordIo::Report> reports;
  for (const std::shared_ptr<Flow>& flow : flows) flow->TakeReport(&reports[flow->fs_id()]);
  pb::RecordIo* record = nullptr;
  for (auto& [fs_id, report] : reports) {
    if (!report.has_io() && !with_idle) continue;
    if (record == nullptr || record->reports_size() == kMaxIoReports) {
      record = unsent_[group].reports.emplace_back().mutable_record_io();
      record->set_reporter(front_end_);
      record->set_sequence(++sequence_);
    }
    *record->add_reports() = std::move(report);
  }
}

void MeterAgent::GatherReads(GroupId group, const Flows& flows) {
  for (const std::shared_ptr<Flow>& flow : flows) {
    std::vector<InodeId> reads = flow->TakeReads();
    std::sort(reads.begin(), reads.end());  // as they lie in the store
    pb::NoteAccess* note = nullptr;
    for (const InodeId inode : reads) {
      const FileSystemId shard = ShardIdOfInode(flow->fs_id(), inode);
      if (note == nullptr || note->fs_id() != shard || note->inodes_size() == kMaxLifecycleFiles) {
        const GroupId holder = IsSharded(shard) ? client_->GroupOf(shard) : group;
        if (holder != group && unsent_[holder].notes.size() >= kMostUnsent) continue;
        note = unsent_[holder].notes.emplace_back().mutable_note_access();
        note->set_fs_id(shard);
      }
      note->add_inodes(inode);
    }
  }
}

void MeterAgent::SendAll() {
  for (const auto& [group, unsent] : unsent_) SendNext(group);
  calls_.TakeAnswers(kPatienceMs);
}

// What a group refuses for good is dropped.
void MeterAgent::SendNext(GroupId group) {
  Unsent& unsent = unsent_[group];
  std::deque<pb::Operation>& queue = unsent.reports.empty() ? unsent.notes : unsent.reports;
  if (queue.empty() || calls_.Awaits(group)) return;
  calls_.Start(group, queue.front(),
               [this, group, &unsent, &queue](const GroupCalls::Result& result) {
                 const bool later = result.ok() ? result->error() == pb::FS_DELAY
                                                : !absl::IsInvalidArgument(result.status());
                 if (later) return;  // the next round tries again
                 queue.pop_front();
                 if (&queue == &unsent.notes && unsent.own_notes > 0) --unsent.own_notes;
                 SendNext(group);
               });
}

}  // namespace openefs::traffic
