// The keys that requests are about, for what they ask of them.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <variant>

#include "control/api/efs/call.h"
#include "proto/efs.pb.h"

namespace openefs::control::kms {

using efs::Call;

// The error says why the request can't have the key.
using FoundKey = std::variant<pb::KmsKey, ApiError>;

// For a `name` that leads to no key: AccessDenied for an ARN of another account, or NotFound.
ApiError NoSuchKey(const Call& call, const std::string& name);

// `name` is the id or ARN of a key of the caller's account.
FoundKey FindKey(const Call& call, const std::string& name);
// The same for a change. Keys that the service manages and those that wait for their deletion are
// refused.
FoundKey FindKeyToChange(const Call& call, const std::string& name);
// `name` may also be an alias or its ARN. Keys that CheckUsable refuses are refused.
FoundKey FindKeyToUse(const Call& call, const std::string& name);

// Nothing: the caller may encrypt and decrypt with the key.
std::optional<ApiError> CheckUsable(const Call& call, const pb::KmsKey& key);

std::string ArnOf(const Call& call, const pb::KmsKey& key);
boost::json::object Describe(const Call& call, const pb::KmsKey& key);  // KeyMetadata

// Keeps a change of the key and answers with `body`.
ApiReply Store(const Call& call, const pb::KmsKey& key, boost::json::object body = {});

}  // namespace openefs::control::kms
