// Tags of security groups and their rules, the only things here that EC2 can tag.
#pragma once

#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "control/api/ec2/tagged_resources.h"
#include "control/api/protocol/query_call.h"
#include "proto/efs.pb.h"

namespace openefs::control::ec2 {

// `tags` replace those with equal keys. InvalidParameterValue, TagLimitExceeded.
std::optional<ApiError> AddTags(const QueryCall& call, const std::vector<Form>& tags, Tags* to);

// The tags that a request gives to what it creates.
std::vector<Form> SpecifiedTags(const Form& form);

// Changes the tags of what the request lists as `ResourceId`. InvalidID: there is no such thing.
QueryResult ChangeTagged(const QueryCall& call,
                         absl::FunctionRef<std::optional<ApiError>(Tags* tags)> change);

}  // namespace openefs::control::ec2
