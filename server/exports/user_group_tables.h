// The uploaded groups of every account's users, as the records of the system group have them.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "common/mutex.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"

namespace openefs::nfs4 {

class UserGroups;  // server/nfs4/user_groups.h

// Any thread. A table changes in place, so an upload needs no new exports.
class UserGroupTables {
 public:
  // False: the record is of another kind.
  bool Take(const metadata::Record& record);

  // Null: the file system does not use its account's table.
  std::shared_ptr<const UserGroups> For(const pb::EfsFileSystem& file_system);

 private:
  std::shared_ptr<UserGroups> TableOf(const std::string& account) ABSL_LOCKS_EXCLUDED(mu_);

  Mutex mu_;
  std::map<std::string, std::shared_ptr<UserGroups>> tables_ ABSL_GUARDED_BY(mu_);  // by account
};

}  // namespace openefs::nfs4
