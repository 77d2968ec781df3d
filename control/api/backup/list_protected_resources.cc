#include <boost/json/array.hpp>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/api/backup/actions.h"
#include "control/api/backup/describe.h"
#include "control/api/backup/listing.h"
#include "control/api/backup/resources.h"
#include "control/backup/service/record_keys.h"

namespace openefs::control::backup {

// A skip scan of the index, in which each file system's newest recovery point comes first.
ApiResult ListProtectedResources(const Call& call) {
  constexpr uint32_t kMaxResources = 100;  // each takes two reads
  const std::string index = KeyOf(call, backup_keys::kPointsByFileSystem, "");
  const efs::PageWanted wanted = PageOf(call, kMaxResources);
  std::string last = wanted.marker;
  boost::json::array items;
  while (true) {
    const auto next = call.records.List(index, absl::StrCat(index, last, "/~"), 1).records;
    if (next.empty()) return PageReply("Results", std::move(items), "");
    if (items.size() == wanted.limit) return PageReply("Results", std::move(items), last);
    const metadata::Record& entry = next.front();
    last = entry.key.substr(index.size(), entry.key.rfind('/') - index.size());
    const auto point = call.records.Find<pb::RecoveryPoint>(entry.value);
    if (point) items.push_back(DescribeSource(call, *point));
  }
}

}  // namespace openefs::control::backup
