// One COMPOUND (RFC 8881 16.2) from its arguments to its results: which operations may stand where,
// the slot of its session, and the operations themselves (compound_runner.h).
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include <functional>
#include "common/buffer.h"
#include "proto/common.pb.h"
#include "server/nfs4/export.h"
#include "server/nfs4/session_table.h"
#include "server/rpc/program.h"

namespace openefs::traffic {
class Connection;  // server/traffic/ticket.h
}

namespace openefs::nfs4 {

class Services;

struct CompoundCall {
  Buffer arguments;             // COMPOUND4args
  pb::Credentials credentials;  // as the client gives them
  std::shared_ptr<const Export> exported;
  uint64_t connection_id = 0;  // unique in the process, never 0
  size_t record_bytes = 0;     // of the whole RPC message, for NFS4ERR_REQ_TOO_BIG
  // What an NFSv4.0 request is known by when it comes again.
  uint32_t xid = 0;
  std::string peer = {};  // the client's address, without the port
  std::weak_ptr<rpc::CallbackPath> client = {};
  traffic::Connection* traffic = nullptr;  // null: it is neither throttled nor counted
  // With `traffic`: what is exported to the connection by now. Null: nothing any more.
  std::function<std::shared_ptr<const Export>()> exported_now = {};
  uint64_t* tunnel_client = nullptr;     // as in CompoundContext
  bool may_be_resent = false;            // as in pb::SlotRef
  rpc::ReplyRoom* reply_room = nullptr;  // as in CompoundContext
};

struct CompoundAnswer {
  // The COMPOUND4res; null if not even the header of the arguments could be read (GARBAGE_ARGS).
  ReplyBody reply;
  // NFSv4.0: nobody knows whether the request changed anything, and it must not be answered.
  bool undecided = false;
};

// Runs to its end whatever becomes of the connection.
boost::asio::awaitable<CompoundAnswer> RunCompound(Services& services, CompoundCall call);

}  // namespace openefs::nfs4
