// Which root keys the files of a metadata node need. While the root key is changed that is the
// older one too, until everything has been written anew.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/crypto/node_key.h"
#include "common/mutex.h"
#include "metadata/kv/kv.h"

namespace openefs::metadata {

// Proofs are those of common/crypto/root_key_proof.h. Any thread, but for OpenNodeKey and Look.
class RootKeyUse {
 public:
  // `root_key` may be null: then the files are plain.
  RootKeyUse(std::string directory, RootKeyPtr root_key)
      : directory_(std::move(directory)), root_key_(std::move(root_key)) {}

  // The key of this node's files. It gets one if it `is_new`, and another one with each root key.
  // FAILED_PRECONDITION, in one line: the directory needs another root key; nothing was changed.
  absl::StatusOr<NodeKeyPtr> OpenNodeKey(bool is_new);

  // As ClaimForRootKey of the directory.
  absl::Status Claim() ABSL_LOCKS_EXCLUDED(mu_);

  // Now and then: looks at the heads of all files, if there is an older key, and has the directory
  // say what they need. A node that an earlier build has made gets a key for its next start, once
  // the `rules` of the system group say that nobody goes back to that build. One thread.
  // `snapshot_of_system` returns null where that group cannot be read.
  void Look(int64_t now_ms, uint32_t rules,
            absl::FunctionRef<std::unique_ptr<KvSnapshot>()> snapshot_of_system)
      ABSL_LOCKS_EXCLUDED(mu_);

  // For people: how many root keys its files need. At least 2 while it seals with another one than
  // the records of the system group: one of the two is then the old key.
  size_t CountKeys() const ABSL_LOCKS_EXCLUDED(mu_);
  std::string proofs() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  void MakeFirstNodeKey();
  void CompareWithRecords(const KvSnapshot& system);
  void LookForOlderKey() ABSL_LOCKS_EXCLUDED(mu_);

  const std::string directory_;
  const RootKeyPtr root_key_;
  int64_t next_look_ms_ = 0;
  bool lacks_node_key_ = false;
  std::atomic<bool> differs_from_records_ = false;

  mutable Mutex mu_;
  std::string proofs_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::metadata
