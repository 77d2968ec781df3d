#include "common/calls/polled_call.h"

#include "common/tsan.h"

namespace openefs::calls {

void* PolledCall::Tag(Operation& operation) {
  ++open_;
  TsanRelease(&kTsanNetwork);
  return &operation;
}

void PolledCall::Complete(void* tag, bool ok) {
  const TsanHandOver hand_over;
  Operation& operation = *static_cast<Operation*>(tag);
  PolledCall* const call = operation.call;
  operation.then(ok);
  if (--call->open_ != 0) return;
  call->OnDone();
  delete call;
}

}  // namespace openefs::calls
