#include "server/cache/known_opens.h"

#include <utility>

#include "metadata/client/open_stateids.h"

namespace openefs::cache {

bool KnownOpens::Has(uint64_t client_id, const NamedOpen& open, InodeId inode,
                     int64_t now_ms) const {
  const auto found = opens_.find(open.state);
  if (found == opens_.end()) return false;
  const Open& known = found->second;
  return known.client_id == client_id && known.inode == inode && open.Accepts(known.seqid) &&
         now_ms < known.until_ms;
}

std::optional<KnownOpens::Candidate> KnownOpens::Forward(const pb::SegmentRequest& request,
                                                         const NamedOpen& read) {
  Candidate candidate{.client_id = metadata::SessionClientOf(request), .read = read};
  if (candidate.client_id == 0) return std::nullopt;
  for (int i = 0; i < request.operations_size(); ++i) {
    const pb::Operation& operation = request.operations(i);
    const bool ends = operation.has_close() || operation.has_open_downgrade();
    if (ends || SetsCurrentFile(operation))
      candidate.opened_at = operation.has_open() ? i : ReadOnlySegment::kNone;
    if (!ends) continue;
    candidate.read = {};
    const pb::Stateid& stateid =
        operation.has_close() ? operation.close().stateid() : operation.open_downgrade().stateid();
    opens_.erase(ResolveOpen(request, i, stateid).value_or(NamedOpen()).state);
  }
  const bool exists = candidate.opened_at != ReadOnlySegment::kNone || candidate.read.state != 0;
  return exists ? std::optional(candidate) : std::nullopt;
}

void KnownOpens::OnAnswer(const Candidate& candidate, const pb::SegmentResponse& response,
                          int64_t now_ms) {
  NamedOpen open = candidate.read;  // a seqid of 0 is one that is not known
  if (candidate.opened_at < response.results_size()) {
    const pb::Stateid& stateid = response.results(candidate.opened_at).open().stateid();
    open = {metadata::OpenNamedBy(stateid), stateid.seqid()};
  }
  opens_.erase(open.state);
  const pb::FileRef& file = response.registers().current();
  const bool succeeded = !response.results().empty() && file.snapshot() == 0 &&
                         response.results().rbegin()->error() == pb::FS_OK;
  if (open.state == 0 || !succeeded || opens_.size() >= kMostOpens) return;
  Allowance::Share memory = allowance_.Take(kOpenBytes);
  if (memory == nullptr) return;
  opens_.emplace(open.state, Open{std::move(memory), candidate.client_id, file.inode(), open.seqid,
                                  now_ms + kTrustMs});
}

void KnownOpens::DropExpired(int64_t now_ms) {
  absl::erase_if(opens_, [now_ms](const auto& each) { return now_ms >= each.second.until_ms; });
}

}  // namespace openefs::cache
