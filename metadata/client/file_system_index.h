// The records of file systems by the ids that the engine has for them.
#pragma once

#include <cstdint>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "metadata/client/record_store.h"

namespace openefs::metadata {

// Take on one thread, the rest on any.
class FileSystemIndex {
 public:
  // A record of a file system is new, changed or gone. Whether that may matter to somebody who has
  // mounted it: its counts change with every access point that is made. Policies may test its tags.
  bool Take(const Record& record);

  // Empty: there is none.
  std::string KeyOf(FileSystemId file_system) const;
  // The same for the file system that the cluster created for itself.
  std::string KeyOfFirst() const;
  // Whether the API has made a file system of this name, which the engine may have before its
  // record says so.
  bool HasName(const std::string& name) const;
  // Whether some record does not parse. It may belong to any file system that KeyOf does not know.
  bool HasUnreadable() const;

 private:
  absl::flat_hash_map<std::string, size_t> known_;  // by key: a hash of what matters
  mutable Mutex mu_;
  std::string first_key_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_map<FileSystemId, std::string> keys_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_set<std::string> names_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_set<std::string> unreadable_ ABSL_GUARDED_BY(mu_);  // keys of records
};

}  // namespace openefs::metadata
