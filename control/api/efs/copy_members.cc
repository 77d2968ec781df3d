#include "control/api/efs/copy_members.h"

#include <boost/json/value.hpp>

namespace openefs::control::efs {

void AddMembersOfSource(const pb::EfsFileSystem& source, boost::json::object& members) {
  const auto has = [&](const char* name) {
    return members.contains(name) && !members.at(name).is_null();
  };
  if (source.shards() != 0) members["PerformanceMode"] = "maxIO";
  if (source.master_key().empty() || has("KmsKeyId")) return;
  if (!has("Encrypted")) members["Encrypted"] = true;
  if (members["Encrypted"] == true) members["KmsKeyId"] = source.master_key();
}

}  // namespace openefs::control::efs
