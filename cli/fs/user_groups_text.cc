#include "cli/fs/user_groups_text.h"

#include "absl/strings/str_cat.h"
#include "cli/output/notice.h"
#include "common/assign_or_return.h"
#include "control/health/status/phrases.h"

namespace openefs::cli {

absl::StatusOr<std::string> UserGroupsText(EfsCalls& calls) {
  OPENEFS_ASSIGN_OR_RETURN(const boost::json::object table,
                           calls.Call("DescribeUserGroups", {{"MaxResults", 1}}));
  const boost::json::value* uploaded_s = table.if_contains("UploadTime");
  if (uploaded_s == nullptr)
    return "on, but none were uploaded to this cluster: run `openefs user-groups set`";
  const absl::Time uploaded = absl::UnixEpoch() + absl::Seconds(uploaded_s->to_number<double>());
  return absl::StrCat("on; ",
                      control::Counted(table.at("NumberOfUsers").to_number<uint64_t>(), "user"),
                      ", uploaded ", UtcMinuteText(uploaded));
}

}  // namespace openefs::cli
