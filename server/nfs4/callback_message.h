// The callbacks that this server makes: CB_COMPOUND with CB_SEQUENCE, and CB_RECALL or
// CB_NOTIFY_LOCK (RFC 8881 20).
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

// A lock that its owner waits for may be free.
struct LockNotice {
  std::string handle;
  uint64_t wire_client_id = 0;
  std::string owner;
};
std::string EncodeLockNotice(const CallbackTurn& turn, const LockNotice& notice);

struct RecallAnswer {
  nfsstat4 sequence = NFS4_OK;  // anything else: the rest was not looked at
  nfsstat4 recall = NFS4_OK;
};
// Nothing: it is no CB_COMPOUND4res of CB_SEQUENCE and that operation.
std::optional<RecallAnswer> DecodeRecallAnswer(Buffer results, uint32_t operation = OP_CB_RECALL);

}  // namespace openefs::nfs4
