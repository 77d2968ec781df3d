#include "control/api/backup/listing.h"

#include <boost/json/array.hpp>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/strip.h"

namespace openefs::control::backup {
namespace {

constexpr char kTokenPrefix[] = "after-";

bool IsWithinTimes(const efs::Input& input, const char* after, const char* before, int64_t time) {
  if (!input.Has(after) && !input.Has(before)) return true;
  return time != 0 && time >= input.Number(after) &&
         (!input.Has(before) || time <= input.Number(before));
}

}  // namespace

efs::PageWanted PageOf(const Call& call, uint32_t most) {
  efs::PageWanted wanted = efs::WantedPage(call, "NextToken", "MaxResults", most, most);
  wanted.marker = std::string(absl::StripPrefix(wanted.marker, kTokenPrefix));
  return wanted;
}

ApiReply PageReply(const char* member, boost::json::array items, const std::string& last) {
  boost::json::object body;
  body[member] = std::move(items);
  if (!last.empty()) body["NextToken"] = kTokenPrefix + last;
  return efs::Reply(200, std::move(body));
}

bool MatchesFilters(const efs::Input& input, const boost::json::object& item) {
  const efs::Input found(&item);
  for (const char* name : {"AccountId", "BackupPlanId", "BackupVaultName", "ResourceArn",
                           "ResourceType", "State", "Status", "VaultType"}) {
    if (!input.Has(name) || input.Text(name) == "*") continue;
    if (input.Text(name) != (found.Has(name) ? found : found.Part("CreatedBy")).Text(name))
      return false;
  }
  return !input.Flag("Shared") &&  // no vault is shared between accounts
         IsWithinTimes(input, "CreatedAfter", "CreatedBefore", found.Number("CreationDate")) &&
         IsWithinTimes(input, "CompleteAfter", "CompleteBefore", found.Number("CompletionDate"));
}

}  // namespace openefs::control::backup
