// Where connections get their exports from.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "common/ids.h"
#include "proto/common.pb.h"
#include "server/nfs4/export.h"

namespace openefs::nfs4 {

// How a connection has come and what its client has proven. The same for as long as it lasts; what
// follows from it may change.
struct Arrival {
  std::string address;     // the one of ours
  std::string peer;        // the client's
  bool secure = false;     // over TLS
  uint16_t peer_port = 0;  // 0: not known yet

  // What the client's certificate has said; empty: nothing. It holds for one file system, also if
  // the address leads to another one by now.
  FileSystemId file_system = 0;
  std::string refused = {};                      // why nothing is mounted, whatever policies say
  std::string access_key = {};                   // id of the one that has signed it
  std::string principal = {};                    // ARN of its user
  std::string access_point = {};                 // id
  std::optional<pb::FileRef> root = {};          // of the access point
  std::string root_path = {};                    // of the access point
  std::optional<pb::Credentials> identity = {};  // of the access point
  uint64_t deletions = 0;  // revision of its efs_keys::AccessPointDeletions before it was read
};

// Any thread.
class ExportSource {
 public:
  virtual ~ExportSource() = default;

  // Whether `peer` may connect to `address` at all. An error says why not, for the log.
  virtual absl::Status Accept(const Arrival& arrival) const = 0;

  // The id of the file system to which an address of ours leads, for people. Empty: none.
  virtual std::string FileSystemAt(const std::string& /*address*/) const { return ""; }

  // Fills in how a client begins, before its first request: nothing, if in clear text; otherwise by
  // TLS, with the certificate that it has shown (DER; empty: none). `arrival` lives until the end.
  // False: what it gets cannot be found out now.
  virtual boost::asio::awaitable<bool> Identify(std::optional<std::string> certificate,
                                                Arrival* arrival) = 0;

  // What a connection gets that came like this, in an object of its own: requests of many
  // connections would get into each other's way by counting references to one. Null: nothing.
  virtual std::shared_ptr<const Export> Find(const Arrival& arrival) const = 0;
  // FAILED_PRECONDITION: the mounts that use this tunnel go on, but no new one should be made.
  virtual absl::Status CheckNewMount(const Arrival& /*arrival*/) const { return absl::OkStatus(); }
  // Whether it is not known for a while now whose `address` is, and who may do what there. Nobody
  // is let in or served meanwhile.
  virtual bool MayBeOutdated(const std::string& /*address*/) const { return false; }
  // Whether clients of mount targets can be served: what a balancer asks.
  virtual bool IsReady() const { return true; }
  // Whether this front-end ends: nobody need wait for news any more.
  virtual bool stopping() const { return false; }
  // Grows when Find may have another answer than before.
  virtual uint64_t version() const = 0;
};

}  // namespace openefs::nfs4
