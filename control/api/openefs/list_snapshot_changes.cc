#include <algorithm>

#include "absl/strings/escaping.h"
#include "common/text.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/snapshots.h"
#include "control/file_systems/transfer/list_changes.h"
#include "metadata/contract/change_rows.h"

namespace openefs::control::api {
namespace {

boost::json::object FileChangeDescription(const FileChange& change) {
  constexpr const char* kKinds[] = {"ADDED", "DELETED", "MODIFIED"};
  boost::json::object description = {{"ChangeType", kKinds[change.kind]},
                                     {"FileType", pb::FileType_Name(change.type)},
                                     {"Inode", std::to_string(change.inode)}};  // beyond 2^53
  if (!change.path.empty()) description["Path"] = ToValidUtf8(change.path);
  if (!IsValidUtf8(change.path)) description["PathBytes"] = absl::Base64Escape(change.path);
  return description;
}

}  // namespace

ApiResult ListSnapshotChanges(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  SnapshotCatalog catalog = CatalogOf(call, *file_system);
  const auto from = catalog.Find(call.input.Text("SnapshotId"));
  if (!from.ok()) return SnapshotError(from.status());
  FileChangeQuery query{file_system->fs_id(), from->number(), metadata::kLiveState,
                        call.input.Text("NextToken")};
  if (call.input.Has("ToSnapshotId")) {
    const auto to = catalog.Find(call.input.Text("ToSnapshotId"));
    if (!to.ok()) return SnapshotError(to.status());
    query.to = to->number();
  }
  if (call.input.Has("MaxResults"))
    query.max_changes = std::min<int64_t>(query.max_changes, call.input.Number("MaxResults"));
  const auto page = ListFileChanges(call.services.metadata, query);
  if (!page.ok()) return SnapshotError(page.status());
  boost::json::object reply;
  boost::json::array& changes = reply["Changes"].emplace_array();
  for (const FileChange& change : page->changes) changes.push_back(FileChangeDescription(change));
  if (!page->token.empty()) reply["NextToken"] = page->token;
  return efs::Reply(200, std::move(reply));
}

}  // namespace openefs::control::api
