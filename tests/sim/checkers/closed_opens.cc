#include "tests/sim/checkers/closed_opens.h"

#include "metadata/schema/keys.h"
#include "proto/records.pb.h"
#include "tests/sim/kernel/violation.h"

namespace openefs::sim {

void ClosedOpens::Acknowledged(const pb::SegmentRequest& request,
                               const pb::SegmentResponse& response) {
  for (int i = 0; i < response.results_size(); ++i) {
    if (!request.operations(i).has_close() || response.results(i).error() != pb::FS_OK) continue;
    const auto stateid = metadata::ParseStateid(request.operations(i).close().stateid());
    if (stateid.kind == metadata::StateidClass::kOrdinary) closed_.push_back(stateid);
  }
}

// With another seqid, the owner has opened the file again before a lost CLOSE was repeated.
void ClosedOpens::CheckGone(const metadata::Transaction& state) const {
  if (may_leak_) return;
  for (const metadata::ParsedStateid& closed : closed_) {
    pb::StateRecord open;
    if (state.GetRecord(metadata::keys::State(closed.state), &open) && open.seqid() == closed.seqid)
      throw Violation("a closed open is left: " + open.ShortDebugString());
  }
}

void CheckNoOpens(const metadata::Transaction& state) {
  const std::string all =
      metadata::keys::Prefix(metadata::keys::kClusterWide, metadata::KeyTag::kState);
  for (auto row = state.Scan(all, metadata::PrefixEnd(all)); row->Valid(); row->Next()) {
    const auto open = metadata::ParseStored<pb::StateRecord>(row->Key(), row->Value());
    if (!open.counted()) throw Violation("an open has leaked: " + open.ShortDebugString());
  }
}

}  // namespace openefs::sim
