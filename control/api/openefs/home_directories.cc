#include "control/api/openefs/home_directories.h"

#include "absl/strings/str_cat.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/quotas.h"
#include "control/file_systems/quotas/default_quota_rules.h"

namespace openefs::control::api {

std::variant<pb::EfsFileSystem, ApiError> FindFileSystemForHomes(const efs::Call& call,
                                                                 const char* subject) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  // The end of a restore or a copy brings the settings of its source.
  if (!efs::IsAvailable(call, *file_system)) return efs::NotAvailable(*file_system);
  if (file_system->replication_destination())
    return efs::BadRequest(absl::StrCat("A replica follows its source in ", subject, "."));
  return *file_system;
}

void StoreDefaultQuotas(const efs::Call& call, const pb::EfsFileSystem& file_system) {
  WakeQuotaJob(call, file_system);
  call.records.AfterCommit([client = &call.services.metadata, file_system] {
    const auto defaults = ResolveDefaultQuotas(*client, file_system);
    if (!defaults.ok()) return;  // the job tries again, as after the next error
    metadata::QuotaAdmin(client, file_system.fs_id()).PutDefaults(*defaults).IgnoreError();
  });
}

boost::json::object DescribeDefaultQuota(const pb::DefaultQuotas::Rule& rule) {
  boost::json::object item = {{"Directory", rule.path()}, {"ByOwner", rule.by_owner()}};
  if (rule.max_bytes() != 0) item["MaxBytes"] = rule.max_bytes();
  if (rule.max_files() != 0) item["MaxFiles"] = rule.max_files();
  return item;
}

}  // namespace openefs::control::api
