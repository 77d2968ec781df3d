// Finds the tags of security groups and rules by id. Several of them may share a record, so each
// record is read and written once.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "control/api/ec2/groups.h"

namespace openefs::control::ec2 {

using Tags = google::protobuf::RepeatedPtrField<pb::EfsTag>;

inline constexpr size_t kMaxTaggedResources = 32;  // of a request: they change together

class TaggedResources {
 public:
  explicit TaggedResources(const QueryCall& call) : call_(call) {}

  // Null: there is no such resource.
  Tags* Find(const std::string& id);
  // Writes the changes that were made to the tags.
  void Store() const;

 private:
  struct Entry {
    pb::EfsSecurityGroup group;
    std::optional<Rules> egress;  // read on demand
  };
  Entry* Load(const std::string& group_id);

  const QueryCall& call_;
  std::map<std::string, Entry> entries_;
};

}  // namespace openefs::control::ec2
