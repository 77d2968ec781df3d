// Tags of vaults, plans and recovery points.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "control/api/backup/resources.h"

namespace openefs::control::backup {

using TagMap = google::protobuf::Map<std::string, std::string>;

std::optional<ApiError> MergeTags(const Call& call, const std::map<std::string, std::string>& added,
                                  TagMap& tags);

// Nothing: the account has no such resource.
std::optional<TagMap> FindTagsOf(const Call& call, const std::string& arn);

// Changes the tags of the request's ResourceArn.
using TagEdit = absl::FunctionRef<std::optional<ApiError>(TagMap&)>;
ApiResult EditTags(const Call& call, TagEdit edit);

}  // namespace openefs::control::backup
