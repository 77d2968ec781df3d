// CB_COMPOUND with CB_SEQUENCE and CB_RECALL (RFC 8881 20): the only callback that this server
// makes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/buffer.h"
#include "proto/metadata.pb.h"
#include "proto/nfs4.h"

namespace openefs::nfs4 {

struct CallbackTurn {
  std::string_view session_id;
  uint32_t slot = 0;
  uint32_t sequence_id = 0;
  uint32_t minor_version = 1;  // Linux finds a session only under its own
};

// CB_COMPOUND4args.
std::string EncodeRecall(const CallbackTurn& turn, const pb::Stateid& stateid,
                         std::string_view handle);

struct RecallAnswer {
  nfsstat4 sequence = NFS4_OK;  // anything else: the rest was not looked at
  nfsstat4 recall = NFS4_OK;
};
// Nothing: it is no CB_COMPOUND4res of those two operations.
std::optional<RecallAnswer> DecodeRecallAnswer(Buffer results);

}  // namespace openefs::nfs4
