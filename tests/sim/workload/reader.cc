#include "tests/sim/workload/reader.h"

#include <iterator>

namespace openefs::sim {
namespace {

// A read with such a value asks for no delegation (segments.cc).
constexpr uint64_t kPlainRead = 1;

}  // namespace

void Reader::Follow(const Op& change, size_t domain) {
  if (!thinks()) return;
  Op op = AnyNames();
  op.only_reads = true;
  op.value = kPlainRead;
  op.kind = ChooseByName();
  if (change.inode == 0) {
    const bool has_target = change.kind == OpKind::kRename || change.kind == OpKind::kLink;
    const bool at_target = has_target && env().random.Chance(500);
    op.dir = at_target ? change.to_dir : change.dir;
    op.name = at_target ? change.to_name : change.name;
  }
  Begin(op, domain);
}

Op Reader::Choose() {
  SimRandom& random = env().random;
  Op op = AnyNames();
  op.only_reads = op.finds = true;
  op.value = kPlainRead;
  const bool has_open = held().file.inode() != 0;
  if (has_open && random.Chance(500)) return ChooseByOpen(op);
  if (!known().empty() && random.Chance(400)) {
    op.inode = std::next(known().begin(), random.Between(0, std::ssize(known()) - 1))->first;
  }
  if (!has_open && random.Chance(env().options.reader_opens)) {
    op.kind = OpKind::kOpen;
  } else if (op.inode != 0) {
    op.kind = random.Chance(700) ? OpKind::kGetAttr : OpKind::kAccess;
  } else {
    op.kind = ChooseByName();
  }
  return op;
}

OpKind Reader::ChooseByName() {
  constexpr OpKind kKinds[] = {OpKind::kLookup, OpKind::kLookup,  OpKind::kRead,
                               OpKind::kRead,   OpKind::kReadDir, OpKind::kAccess};
  return kKinds[env().random.Below(std::size(kKinds))];
}

Op Reader::ChooseByOpen(Op op) {
  SimRandom& random = env().random;
  op.inode = held().file.inode();
  constexpr OpKind kUsual[] = {OpKind::kRead, OpKind::kRead, OpKind::kGetAttr, OpKind::kClose};
  op.kind = kUsual[random.Below(std::size(kUsual))];
  if (random.Chance(900)) return op;
  if (held().locked) {
    op.kind = OpKind::kUnlock;
  } else if (held().writes) {
    op.kind = OpKind::kWrite;
    op.only_reads = false;
    op.value = NextValue();
  } else {
    op.kind = random.Chance(300) ? OpKind::kLock : OpKind::kOpen;
    op.only_reads = op.kind == OpKind::kLock || random.Chance(600);
  }
  return op;
}

}  // namespace openefs::sim
