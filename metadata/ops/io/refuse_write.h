// A WRITE that ended before there was anything to commit, because its data could not be stored.
// Changes nothing and fails with the error it names. The driver keeps that as the result of the
// operation's place in the slot: a copy of the request that another front-end sends late hears it
// too and does not write. If that copy was first, this one hears of its success.
//
// In the place of any other mutation it keeps that one from running: its fingerprint is another's.
// It then names FS_NOT_SAME, which no mutation with a slot answers: the request never came so far.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct RefuseWriteOp {
  using Request = pb::RefuseWrite;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
