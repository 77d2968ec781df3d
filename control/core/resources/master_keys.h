// Master keys of KMS as requests name them, and as they are made and kept: for the actions of KMS
// and of EFS, and for the job that removes them.
#pragma once

#include <optional>
#include <string>

#include "control/core/records/draft.h"
#include "control/core/resources/action.h"
#include "proto/efs.pb.h"

namespace openefs::control {

// The key of an account for file systems that name none. It is made when it is first needed.
inline constexpr char kEfsAlias[] = "alias/aws/elasticfilesystem";

// For whoever is about to encrypt. Nothing: `services` has the cluster's root key. Otherwise an
// error with this code says what is wrong with it.
std::optional<ApiError> CheckRootKey(const ApiServices& services, const char* code);

std::string KeyArn(const Network& network, const std::string& account, const std::string& id);
std::string AliasArn(const Network& network, const std::string& account, const std::string& alias);

// The id ("1234abcd-...") or alias ("alias/mine") that `name` means, which may have an ARN around
// it. Empty: it is neither, or belongs to another account or region.
std::string PlainKeyName(const Network& network, const std::string& account,
                         const std::string& name);

// By id, alias, or the ARN of either. Nothing: the account has no such key.
std::optional<pb::KmsKey> FindMasterKey(Draft& records, const Network& network,
                                        const std::string& account, const std::string& name);

// Enabled, with its first material; AddMasterKey keeps it. There must be a root key.
pb::KmsKey MakeMasterKey(const ApiServices& services, const std::string& account,
                         const std::string& id);
void AddMasterKey(Draft& records, const pb::KmsKey& key);
// Instead of the one that was found.
void StoreMasterKey(Draft& records, const pb::KmsKey& key);
// Sets the next automatic rotation to one period after `now_ms`, the time of the cluster.
void ScheduleRotation(int64_t now_ms, pb::KmsKey* key);
// With its aliases.
void RemoveMasterKey(Draft& records, const pb::KmsKey& key);

// That of kEfsAlias.
pb::KmsKey FindOrMakeEfsKey(Draft& records, const ApiServices& services,
                            const std::string& account);

}  // namespace openefs::control
