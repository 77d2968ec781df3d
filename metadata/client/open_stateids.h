// What a front-end's cache has to know of stateids (metadata/contract/stateid.h).
#pragma once

#include <cstdint>

#include "common/ids.h"
#include "metadata/contract/named_states.h"
#include "metadata/contract/stateid.h"

namespace openefs::metadata {

inline pb::Stateid StateidOfOpen(uint64_t open, uint32_t seqid) {
  return MakeStateid(pb::StateRecord::OPEN, kOnlyShardTag, open, seqid);
}
inline bool IsCurrentStateid(const pb::Stateid& stateid) {
  return ParseStateid(stateid).kind == StateidClass::kCurrent;
}
inline bool IsAnonymousStateid(const pb::Stateid& stateid) {
  return ParseStateid(stateid).kind == StateidClass::kAnonymous;
}

}  // namespace openefs::metadata
