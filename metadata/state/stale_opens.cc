#include "metadata/state/stale_opens.h"

#include "common/check.h"
#include "metadata/schema/keys.h"
#include "metadata/state/budget.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {

bool EndOpensOfFiles(OperationContext& context, FileSystemId fs, uint64_t begin, uint64_t end) {
  const std::string last = keys::StatesOfFile(fs, end);
  for (std::string next = keys::StatesOfFile(fs, begin); !MustPause(context);) {
    const std::vector<std::string> found = FirstKeys(context.txn, next, last, 1);
    if (found.empty()) return true;
    next = found.front();
    HeldState open;
    open.id = DecodeU64(next.substr(last.size()));
    OPENEFS_CHECK(context.txn.GetRecord(keys::State(open.id), &open.record));
    if (!RemoveOpen(context, open, OpenEnd::kClosed)) return false;
  }
  return false;
}

}  // namespace openefs::metadata
