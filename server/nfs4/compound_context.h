// What the operations of one COMPOUND share while it runs.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <functional>
#include "absl/status/status.h"
#include "common/metering/request_cost.h"
#include "common/requester.h"
#include "datastore/client/blob_client.h"
#include "proto/metadata.pb.h"
#include "proto/nfs4.h"
#include "server/rpc/program.h"

namespace openefs::traffic {
class Connection;  // server/traffic/ticket.h
class Ticket;
}  // namespace openefs::traffic

namespace openefs::nfs4 {

class ExportSource;  // server/nfs4/export_source.h
struct Export;       // server/nfs4/export.h
class Services;      // server/nfs4/services.h
struct Session;      // server/nfs4/session_table.h

// One coroutine at a time; lives as long as the COMPOUND.
struct CompoundContext {
  Services* services = nullptr;
  std::shared_ptr<const Export> exported;  // to the connection, when the COMPOUND came

  std::weak_ptr<rpc::CallbackPath> client;  // on the connection by which the COMPOUND came
  // The client that last used this tunnel's connection, or 0. Null: it is no tunnel.
  uint64_t* tunnel_client = nullptr;

  traffic::Connection* traffic = nullptr;  // null: the COMPOUND is neither throttled nor counted
  traffic::Ticket* ticket = nullptr;       // while it runs; null: it passes no gate
  rpc::ReplyRoom* reply_room = nullptr;    // with `traffic`; null: the reply needs no reservation
  // With `traffic`: what is exported to the connection by now. Null: nothing any more.
  std::function<std::shared_ptr<const Export>()> exported_now = {};
  Requester requester;     // as the throttle knows the client
  metering::RequestIo io;  // what it has done so far

  uint32_t minor_version = 1;

  pb::Credentials credentials;
  // As the client gives them: for operations on clients in NFSv4.0, which may stand beside others.
  pb::Credentials claimed;
  uint32_t claimed_uid = 0;  // in any minor version

  // What the COMPOUND's WRITEs have stored, in their order; and what they had stored when the same
  // request was left undecided, to be used again.
  std::vector<datastore::WrittenBlob> blobs;
  std::vector<datastore::WrittenBlob> earlier_blobs;
  // Why a WRITE could not store its data. Later ones then store nothing, because a retry gives
  // blobs to WRITEs by their order.
  absl::Status store_failure;
  bool has_written = false;  // a WRITE has been prepared

  // From SEQUENCE; null and 0 before it and in COMPOUNDs without one. In NFSv4.0 the client is the
  // last that an operation named.
  std::shared_ptr<Session> session;
  uint64_t client_id = 0;
  // By which the metadata knows the request again; without one, nothing of it is kept.
  std::optional<pb::SlotRef> slot;
  bool may_be_retry = false;  // as in SlotVerdict
  bool is_in_doubt = false;   // the client had to reclaim its opens when the COMPOUND came

  // The registers after the last run, as the metadata left them; sent with the next. An operation
  // that ended its run may change them.
  pb::Registers registers;

  // Of the last PUTFH that was planned: to most OPENs it says which file is meant, with the name.
  uint64_t put_inode = 0;

  // An OPEN of the COMPOUND has granted a delegation.
  bool has_delegated = false;

  // Whether the operation being planned or finished is the COMPOUND's last.
  bool is_last = false;

  // Whether the COMPOUND is a retry of one that came further than the run being finished. What this
  // run decided then may look different by now, for what it led to.
  bool overtaken = false;

  // How many bytes the operation being planned or finished may still put into the reply after its
  // status; the session's limit (RFC 8881 2.10.6.4). READ and READDIR cut what they return to it.
  uint32_t max_reply_bytes = 0;
};

}  // namespace openefs::nfs4
