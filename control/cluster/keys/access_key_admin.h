// Access keys of the API, as administrators make and remove them.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/crypto/sealing_key.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {

struct NewAccessKey {
  std::string user;
  std::string account = efs_keys::kUsualAccount;
  std::string policy = {};  // JSON; empty: everything in the account
  bool is_role = false;     // `user` names a role, with its path if it has one
};

// `root` seals the secrets in the records; null: the cluster has no root key. Functions that make
// or find one key return it with its secret as it is.

// The secret is in the form that clients of AWS expect.
absl::StatusOr<pb::EfsAccessKey> MakeAccessKey(metadata::RecordStore& records,
                                               const SealingKey* root, const NewAccessKey& wanted);

// The first key that this user has with this policy, if it is not disabled; otherwise a new one.
absl::StatusOr<pb::EfsAccessKey> FindOrMakeAccessKey(metadata::RecordStore& records,
                                                     const SealingKey* root,
                                                     const NewAccessKey& wanted);

// A key that an administrator has chosen. One that has this id becomes this one.
// INVALID_ARGUMENT: id or secret would need quotes in a shell.
absl::StatusOr<pb::EfsAccessKey> PutAccessKey(metadata::RecordStore& records,
                                              const SealingKey* root, const std::string& id,
                                              const std::string& secret,
                                              const NewAccessKey& wanted = {.user = "admin"});

// As MakeAccessKey chooses them.
std::string RandomAccessKeyId();
std::string RandomAccessSecret();

// In the order of their ids, as the records have them.
absl::StatusOr<std::vector<pb::EfsAccessKey>> ListAccessKeys(metadata::RecordStore& records);

// NOT_FOUND. Requests that it signs are refused a second later.
absl::Status RemoveAccessKey(metadata::RecordStore& records, const std::string& id);

}  // namespace openefs::control
