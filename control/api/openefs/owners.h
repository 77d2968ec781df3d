// Users and groups in the answers of actions.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <string>

#include "control/api/efs/call.h"
#include "control/core/resources/owner_names.h"

namespace openefs::control::api {

// Adds Uid or Gid to an item, and OwnerName if the caller's account has uploaded one.
class OwnerMembers {
 public:
  explicit OwnerMembers(const efs::Call& call)
      : names_(&call.services.records, call.caller.account) {}

  void AddUser(uint32_t uid, boost::json::object& item) { Add("Uid", uid, names_.User(uid), item); }
  void AddGroup(uint32_t gid, boost::json::object& item) {
    Add("Gid", gid, names_.Group(gid), item);
  }

 private:
  static void Add(const char* member, uint32_t id, const std::string& name,
                  boost::json::object& item) {
    item[member] = id;
    if (!name.empty()) item["OwnerName"] = name;
  }

  OwnerNameFinder names_;
};

}  // namespace openefs::control::api
