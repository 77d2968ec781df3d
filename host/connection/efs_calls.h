// Actions of the EFS API for the cluster's administrator. They run in this process over the
// cluster's records, as an API server runs them, and need no access key.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "common/crypto/root_key.h"
#include "control/core/resources/action.h"
#include "host/connection/cluster_connection.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs {

// A file system is there in a second; a mount target once its front-end has looked, and its address
// has rested (control/file_systems/provisioning/release_addresses.cc).
inline constexpr int64_t kAvailableTimeoutMs = 90'000;
inline constexpr int64_t kAnnounceWaitMs = 2'000;

// A string as it is, anything else as JSON.
std::string ToText(const boost::json::value& value);

class EfsCalls {
 public:
  static absl::StatusOr<std::unique_ptr<EfsCalls>> Connect(
      const ClusterLocation& location, const std::string& account = efs_keys::kUsualAccount);

  // `members` have the names of the API's model. The status of an error has the API's message.
  absl::StatusOr<boost::json::object> Call(const std::string& action,
                                           const boost::json::object& members);

  // Runs `steps`, and stores what their calls have changed in one commit, or nothing after an
  // error. `steps` runs again if others were faster. Only Call and ReadFileSystem see its changes.
  absl::Status Atomically(absl::FunctionRef<absl::Status(control::Draft&)> steps);

  // All items of a describing action, whose answer has them under `list`, page after page.
  absl::StatusOr<boost::json::array> List(const std::string& action, const std::string& list,
                                          boost::json::object members);

  // A file system may be named by its id or by its Name tag, if only one has it.
  absl::StatusOr<std::string> FindFileSystem(const std::string& id_or_name);
  absl::StatusOr<pb::EfsFileSystem> ReadFileSystem(const std::string& id);
  absl::StatusOr<std::string> FindSecurityGroup(const std::string& id_or_name);

  // Until it is "available"; a long wait is explained. DEADLINE_EXCEEDED.
  absl::StatusOr<boost::json::object> AwaitFileSystem(const std::string& id, Remarks& remarks);

  // Finds the root key and the outside KMS, as an API server has them. Without them these calls
  // encrypt nothing and open no key. Errors as FindRootKey's and FindKms's.
  absl::Status FindKeys(const ClusterLocation& location);
  bool can_encrypt() const { return root_key_ != nullptr; }

  const std::string& account() const { return account_; }
  const control::Network& network() const { return network_; }
  metadata::RecordStore& records() { return records_; }
  metadata::MetadataClient& metadata() { return *cluster_.client; }

 private:
  EfsCalls(ClusterConnection cluster, control::Network network, std::string account);

  struct Procedure;

  ClusterConnection cluster_;
  Procedure* procedure_ = nullptr;  // within Atomically
  metadata::RecordStore records_;
  const control::Network network_;
  const std::string account_;
  RootKeyPtr root_key_;
  metadata::KeyServicePtr outside_kms_;
  // Those of the cluster are for its users; an administrator has none but what a record can hold.
  const ApiLimits limits_{UINT32_MAX, UINT32_MAX};
};

}  // namespace openefs
