// One event of the audit log, and its JSON in CloudTrail's record format.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <map>
#include <string>

#include "control/core/resources/action.h"
#include "proto/audit.pb.h"

namespace openefs::control {

struct AuditRecord {
  std::string id;  // a UUID, also of the request
  pb::AuditEvent::Stage stage = pb::AuditEvent::STARTED;
  // Without an account, authentication has failed. Without an access key, `user` is a Unix user
  // and `address` a host name.
  Caller caller;
  std::string user_agent;
  std::string region;
  std::string service;  // as policies name it: "kms"
  std::string name;     // "DeleteFileSystem", "cluster drain"
  bool read_only = false;
  boost::json::object parameters;
  boost::json::object response;
  std::map<std::string, std::string> resources;  // the Name tag by ARN; empty if it has none
  std::string error_code;
  std::string error_message;
  uint64_t dropped_before = 0;  // refusals of this caller that exceeded the rate limit
};

// Shortens what is too long, so that no request can make its own event too large to store.
pb::AuditEvent EncodeAuditEvent(const AuditRecord& record);

}  // namespace openefs::control
