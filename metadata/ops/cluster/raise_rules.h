// The group applies its next entries by newer rules (metadata/rules.h).
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// Never lowers them: an older version is FS_OK and changes nothing. Whoever asks for it has seen
// that every replica can; one that cannot stops at this entry (MetadataStateMachine::Apply).
struct RaiseRulesOp {
  using Request = pb::RaiseRules;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static constexpr bool kInEveryGroup = true;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
