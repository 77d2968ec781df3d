#include "control/api/openefs/quotas.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/owners.h"
#include "control/core/records/counter_mark.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/quotas/default_quota_rules.h"
#include "control/file_systems/quotas/quota_paths.h"
#include "control/file_systems/quotas/quota_tags.h"
#include "control/file_systems/quotas/quota_text.h"

namespace openefs::control::api {
namespace {

int64_t CountQuotaNames(const efs::Call& call) {
  constexpr const char* kMembers[] = {"Directory", "AccessPointId", "Uid", "Gid", "QuotaId"};
  return std::ranges::count_if(kMembers, [&](const char* name) { return call.input.Has(name); });
}

std::variant<pb::QuotaId, ApiError> NamedQuotaId(const efs::Call& call,
                                                 const pb::EfsFileSystem& file_system) {
  const efs::Input& input = call.input;
  if (CountQuotaNames(call) > 1)
    return efs::BadRequest("Give at most one of Directory, AccessPointId, Uid, Gid and QuotaId.");
  if (input.Has("Uid")) return MakeQuotaId(pb::QuotaId::USER, input.Number("Uid"));
  if (input.Has("Gid")) return MakeQuotaId(pb::QuotaId::GROUP, input.Number("Gid"));
  if (input.Has("QuotaId")) {
    if (const auto id = ParseQuotaId(input.Text("QuotaId"))) return *id;
    return efs::BadRequest("QuotaId must be one that DescribeQuotas has returned.");
  }
  std::string path = input.Text("Directory");
  if (input.Has("AccessPointId")) {
    const auto access_point = efs::FindAccessPoint(call, input.Text("AccessPointId"));
    if (!access_point || access_point->file_system() != file_system.id())
      return efs::AccessPointNotFound(input.Text("AccessPointId"));
    path = access_point->root_path();
  }
  const auto id = FindQuotaOfPath(call.services.metadata, file_system.fs_id(), path);
  if (id.ok()) return *id;
  if (!absl::IsNotFound(id.status())) return ErrorOf(id.status());
  return DirectoryNotFound(file_system, path);
}

const char* QuotaStateOf(const metadata::QuotaSummary& quota) {
  if (quota.IsDeleting() || (quota.IsDirectory() && !quota.directory.has_value()))
    return "DELETING";
  if (quota.record.state() == pb::QuotaRecord::COUNTING || !quota.uncounted_shards.empty())
    return "COUNTING";
  return quota.outdated_shards.empty() ? "ACTIVE" : "UPDATING";
}

}  // namespace

std::variant<pb::EfsFileSystem, ApiError> FindQuotaFileSystem(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  std::optional<pb::EfsFileSystem> file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  if (file_system->fs_id() == 0 || file_system->state() == pb::EFS_DELETING)
    return efs::NotAvailable(*file_system);
  return *std::move(file_system);
}

bool NamesQuota(const efs::Call& call) { return CountQuotaNames(call) > 0; }

std::variant<metadata::QuotaSummary, ApiError> FindNamedQuota(
    const efs::Call& call, const pb::EfsFileSystem& file_system) {
  const auto id = NamedQuotaId(call, file_system);
  if (const auto* error = std::get_if<ApiError>(&id)) return *error;
  auto quota = metadata::QuotaAdmin(&call.services.metadata, file_system.fs_id())
                   .Find(std::get<pb::QuotaId>(id));
  if (!quota.ok()) return QuotaError(quota.status());
  return *std::move(quota);
}

ApiError QuotaNotFound(const pb::QuotaId& id) {
  const std::string owner =
      id.kind() == pb::QuotaId::DIRECTORY ? "this directory" : QuotaIdText(id);
  return {404, "QuotaNotFound", absl::StrCat("There is no quota for ", owner, "."), {}};
}

ApiError DirectoryNotFound(const pb::EfsFileSystem& file_system, const std::string& path) {
  return {404,
          "DirectoryNotFound",
          absl::StrCat("File system '", file_system.id(), "' has no directory '", path, "'."),
          {}};
}

std::optional<ApiError> RefuseLimit(const pb::QuotaAmount& limit, bool may_be_none) {
  if (!AnyPositive(limit) && !may_be_none)
    return efs::BadRequest("A quota needs a limit on bytes or files. Delete it to lift both.");
  // The model compares in floating point, which lets a few larger numbers pass.
  if (std::max(limit.bytes(), limit.files()) > kMaxQuotaLimit)
    return efs::BadRequest("MaxBytes and MaxFiles must be at most 2^60.");
  return std::nullopt;
}

ApiError QuotaError(const absl::Status& status) {
  if (!absl::IsNotFound(status)) return ErrorOf(status);
  return {404, "DirectoryNotFound", "The directory or its file system has just been deleted.", {}};
}

std::optional<ApiError> RefuseTaggedQuota(const pb::EfsFileSystem& file_system,
                                          const metadata::QuotaSummary& quota) {
  const std::string resource = TaggedResourceOf(file_system.id(), quota.record);
  if (resource.empty()) return std::nullopt;
  return efs::BadRequest(absl::StrCat("The tags of '", resource, "' define this quota. Change ",
                                      kQuotaBytesTag, " or ", kQuotaFilesTag, " there."));
}

void WakeQuotaJob(const efs::Call& call, pb::EfsFileSystem file_system) {
  file_system.set_quota_changes(file_system.quota_changes() + 1);
  efs::Store(call, file_system);
  AddCounterMark(call.records, "quota-changes");
}

boost::json::array DescribeQuotaList(const efs::Call& call, const pb::EfsFileSystem& file_system,
                                     const std::vector<metadata::QuotaSummary>& quotas) {
  const auto paths = FindPathsOfQuotas(call.services.metadata, file_system.fs_id(), quotas);
  boost::json::array list;
  OwnerMembers owners(call);
  for (const metadata::QuotaSummary& quota : quotas) {
    boost::json::object item = {{"FileSystemId", file_system.id()},
                                {"QuotaId", QuotaIdText(quota.id)},
                                {"Type", pb::QuotaId::Kind_Name(quota.id.kind())},
                                {"State", QuotaStateOf(quota)},
                                {"UsedBytes", quota.used.bytes()},
                                {"UsedFiles", quota.used.files()}};
    if (quota.IsDirectory()) item["Directory"] = paths.at(quota.id.number());
    const auto owner = static_cast<uint32_t>(quota.id.number());
    if (quota.id.kind() == pb::QuotaId::USER) owners.AddUser(owner, item);
    if (quota.id.kind() == pb::QuotaId::GROUP) owners.AddGroup(owner, item);
    if (const int64_t bytes = quota.record.limit().bytes()) item["MaxBytes"] = bytes;
    if (const int64_t files = quota.record.limit().files()) item["MaxFiles"] = files;
    const std::string resource = TaggedResourceOf(file_system.id(), quota.record);
    if (!resource.empty()) item["TaggedResourceId"] = resource;
    if (const auto* rule = RuleOfQuota(file_system, quota.record)) item["DefaultOf"] = rule->path();
    list.push_back(std::move(item));
  }
  return list;
}

}  // namespace openefs::control::api
