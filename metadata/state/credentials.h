// Who a caller is.
#pragma once

#include <algorithm>
#include <cstdint>

#include "proto/common.pb.h"

namespace openefs::metadata {

inline bool IsSuperuser(const pb::Credentials& who) { return who.uid() == 0; }

inline bool InGroup(const pb::Credentials& who, uint32_t gid) {
  return who.gid() == gid ||
         std::find(who.gids().begin(), who.gids().end(), gid) != who.gids().end();
}

}  // namespace openefs::metadata
