#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/assign_or_return.h"
#include "common/snapshots.h"
#include "common/text.h"
#include "control/api/efs/errors.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/nfs_clients.h"
#include "control/core/records/look_up_path.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/holders/clients.h"
#include "control/file_systems/holders/held_paths.h"
#include "control/file_systems/holders/holdings.h"

namespace openefs::control::api {
namespace {

// RFC 8881 18.16.3: the bits of share_access and share_deny.
const char* ShareBitsText(uint32_t bits) {
  constexpr const char* kTexts[] = {"NONE", "READ", "WRITE", "READ_WRITE"};
  return kTexts[bits & 3];
}

// Offsets and inode numbers are strings, because they may exceed 2^53.
boost::json::object HoldingDescription(const pb::Holding& holding, const HeldPath& file) {
  boost::json::object description = {{"Type", pb::Holding::Kind_Name(holding.kind())},
                                     {"Inode", std::to_string(FileIdOf(holding.file()))}};
  if (!file.path.empty()) description["Path"] = ToValidUtf8(file.path);
  if (!IsValidUtf8(file.path)) description["PathBytes"] = absl::Base64Escape(file.path);
  if (file.deleted) description["Deleted"] = true;
  if (!holding.owner().empty()) description["Owner"] = absl::BytesToHexString(holding.owner());
  if (holding.kind() == pb::Holding::LOCK) {
    description["Mode"] = holding.exclusive() ? "WRITE" : "READ";
    description["Start"] = std::to_string(holding.start());
    if (holding.end() != UINT64_MAX) description["End"] = std::to_string(holding.end());
  } else if (holding.kind() == pb::Holding::OPEN) {
    description["Mode"] = ShareBitsText(holding.share_access());
    if (holding.share_deny() != 0) description["Deny"] = ShareBitsText(holding.share_deny());
  } else if (holding.kind() == pb::Holding::KEPT) {
    description["Mode"] = "NONE";
    description["KeptUntil"] = holding.kept_until_ms() / 1'000;
  } else {
    description["Mode"] = "READ";
    if (holding.recalled()) description["Recalled"] = true;
  }
  return description;
}

std::variant<pb::FileRef, ApiError> FindLockedFile(const efs::Call& call, FileSystemId fs) {
  const std::string path = call.input.Text("FilePath");
  const auto found = LookUpPath(call.services.metadata, fs, path);
  if (absl::IsNotFound(found.status()))
    return ApiError{404, "FileNotFound", absl::StrCat("There is no file ", path, "."), {}};
  if (IsUnusablePath(found.status())) {
    return efs::BadRequest(absl::StrCat("The lookup of ", path, " was ", found.status().message(),
                                        ". Symbolic links and '..' are not followed."));
  }
  if (!found.ok()) return ErrorOf(found.status());
  if (found->type() != pb::REGULAR)
    return efs::BadRequest(absl::StrCat(path, " is not a regular file, so nobody can lock it."));
  return found->file();
}

absl::StatusOr<boost::json::object> DescribeHoldingPage(const efs::Call& call,
                                                        const HoldingQuery& query) {
  metadata::MetadataClient& metadata = call.services.metadata;
  OPENEFS_ASSIGN_OR_RETURN(const HoldingPage page, ListHoldingPage(metadata, query));
  std::set<uint64_t> ids;
  for (const pb::Holding& holding : page.holdings) ids.insert(holding.client_id());
  OPENEFS_ASSIGN_OR_RETURN(const auto clients, FindNfsClients(metadata, query.fs, ids));
  std::map<uint64_t, HeldPath> paths;
  if (query.file.has_value()) {
    paths[FileIdOf(*query.file)].path =
        "/" + absl::StrJoin(SplitPathIntoNames(call.input.Text("FilePath")), "/");
  } else {
    OPENEFS_ASSIGN_OR_RETURN(paths, FindHeldPaths(metadata, query.fs, page.holdings));
  }
  boost::json::array locks;
  for (const pb::Holding& holding : page.holdings) {
    boost::json::object description = HoldingDescription(holding, paths[FileIdOf(holding.file())]);
    // A shard of Max I/O keeps the state of a client until it learns that the client has ended.
    const auto client = clients.find(holding.client_id());
    description["Client"] =
        client != clients.end()
            ? NfsClientDescription(client->second)
            : boost::json::object{{"ClientId", NfsClientIdText(holding.client_id())},
                                  {"LeaseState", "ended"}};
    locks.push_back(std::move(description));
  }
  boost::json::object reply;
  reply["Locks"] = std::move(locks);
  if (!page.token.empty()) reply["NextToken"] = page.token;
  return reply;
}

}  // namespace

ApiResult DescribeLocks(const efs::Call& call) {
  const auto found = FindFileSystemOfClients(call);
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  const auto& file_system = std::get<pb::EfsFileSystem>(found);
  HoldingQuery query{.fs = file_system.fs_id(),
                     .limit = HolderPageSize(call),
                     .token = call.input.Text("NextToken")};
  if (call.input.Has("ClientId")) {
    const auto named = FindNamedNfsClient(call, file_system);
    if (const auto* error = std::get_if<ApiError>(&named)) return *error;
    query.client_id = std::get<pb::Holder>(named).client_id();
  }
  if (call.input.Has("FilePath")) {
    const auto file = FindLockedFile(call, query.fs);
    if (const auto* error = std::get_if<ApiError>(&file)) return *error;
    query.file = std::get<pb::FileRef>(file);
  }
  auto reply = DescribeHoldingPage(call, query);
  if (!reply.ok()) return HolderError(reply.status(), file_system);
  return efs::Reply(200, *std::move(reply));
}

}  // namespace openefs::control::api
