#include "control/file_systems/quotas/quota_tags.h"

#include <set>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/file_systems/quotas/quota_paths.h"
#include "control/file_systems/quotas/quota_text.h"

namespace openefs::control {
namespace {

// An empty directory of Max I/O takes four.
constexpr int kBriefQuotaSteps = 12;

struct WantedQuota {
  pb::QuotaId id;
  pb::QuotaAmount limit;
  std::string source;
};

std::string QuotaSourceOf(const std::string& file_system, const std::string& resource) {
  return file_system + "/" + resource;
}

}  // namespace

pb::QuotaAmount LowerLimit(const pb::QuotaAmount& a, const pb::QuotaAmount& b) {
  const auto lower = [](int64_t x, int64_t y) { return x == 0 || y == 0 ? x + y : std::min(x, y); };
  return MakeAmount(lower(a.bytes(), b.bytes()), lower(a.files(), b.files()));
}

pb::QuotaAmount LimitOfTags(const google::protobuf::RepeatedPtrField<pb::EfsTag>& tags) {
  pb::QuotaAmount limit;
  for (const pb::EfsTag& tag : tags) {
    if (tag.key() == kQuotaBytesTag) limit.set_bytes(ParseByteLimit(tag.value()).value_or(0));
    if (tag.key() == kQuotaFilesTag) limit.set_files(ParseFileLimit(tag.value()).value_or(0));
  }
  return limit;
}

std::string TaggedResourceOf(const std::string& file_system, const pb::QuotaRecord& quota) {
  const std::string prefix = QuotaSourceOf(file_system, "");
  return quota.source().starts_with(prefix) ? quota.source().substr(prefix.size()) : "";
}

absl::StatusOr<bool> ReconcileQuotaTags(metadata::MetadataClient& client,
                                        const std::shared_ptr<StopSignal>& signal,
                                        const pb::EfsFileSystem& file_system,
                                        const TaggedQuotas& tagged,
                                        const std::vector<metadata::QuotaSummary>& quotas) {
  std::map<std::string, WantedQuota> wanted;  // by QuotaIdText
  std::set<std::string> unresolved;           // a quota stays with a directory that was renamed
  for (const auto& [resource, quota] : tagged) {
    const auto id = FindQuotaOfPath(client, file_system.fs_id(), quota.path, signal);
    if (absl::IsNotFound(id.status())) {
      unresolved.insert(resource);
      continue;
    }
    if (!id.ok()) return id.status();
    WantedQuota& one = wanted[QuotaIdText(*id)];
    one = {*id, LowerLimit(one.limit, quota.limit), QuotaSourceOf(file_system.id(), resource)};
  }
  metadata::QuotaAdmin admin(&client, file_system.fs_id(), signal);
  bool has_deleted = false;
  for (const metadata::QuotaSummary& quota : quotas) {
    const std::string resource = TaggedResourceOf(file_system.id(), quota.record);
    if (const auto one = wanted.find(QuotaIdText(quota.id)); one != wanted.end()) {
      if (one->second.source == quota.record.source() &&
          IsSameAmount(one->second.limit, quota.record.limit()))
        wanted.erase(one);
    } else if (!resource.empty() && !unresolved.contains(resource)) {
      OPENEFS_RETURN_IF_ERROR(admin.Delete(quota.id));
      has_deleted = true;
    }
  }
  for (const auto& [name, one] : wanted)
    OPENEFS_RETURN_IF_ERROR(admin.Put(one.id, one.limit, one.source));
  return has_deleted || !wanted.empty();
}

absl::Status ApplyQuotaTags(metadata::MetadataClient& client, FileSystemId fs,
                            const pb::EfsAccessPoint& access_point) {
  const pb::QuotaAmount limit = LimitOfTags(access_point.tags());
  if (!AnyPositive(limit)) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(CreateAccessPointRoot(client, fs, access_point));
  const auto id = FindQuotaOfPath(client, fs, access_point.root_path());
  if (!id.ok()) return id.status();
  metadata::QuotaAdmin admin(&client, fs);
  const auto quota = admin.Find(*id);
  if (!quota.ok()) return quota.status();
  // Only the job knows the tags of the other resources with this directory.
  if (!quota->Exists() || quota->IsDeleting()) {
    OPENEFS_RETURN_IF_ERROR(
        admin.Put(*id, limit, QuotaSourceOf(access_point.file_system(), access_point.id())));
  }
  AdvanceQuotaBriefly(admin, *id);
  return absl::OkStatus();
}

absl::StatusOr<bool> EnforceQuotaTags(metadata::MetadataClient& client,
                                      const std::shared_ptr<StopSignal>& signal,
                                      const pb::EfsFileSystem& file_system) {
  const pb::QuotaAmount limit = LimitOfTags(file_system.tags());
  if (!AnyPositive(limit)) return true;
  OPENEFS_ASSIGN_OR_RETURN(const pb::QuotaId id,
                           FindQuotaOfPath(client, file_system.fs_id(), "/", signal));
  metadata::QuotaAdmin admin(&client, file_system.fs_id(), signal);
  OPENEFS_RETURN_IF_ERROR(admin.Put(id, limit, QuotaSourceOf(file_system.id(), file_system.id())));
  for (int step = 0; step < kBriefQuotaSteps; ++step) {
    OPENEFS_ASSIGN_OR_RETURN(const bool has_worked, admin.Advance(id));
    if (!has_worked) return true;
  }
  return false;
}

void AdvanceQuotaBriefly(metadata::QuotaAdmin& admin, const pb::QuotaId& id) {
  for (int step = 0; step < kBriefQuotaSteps; ++step) {
    if (!admin.Advance(id).value_or(false)) return;
  }
}

}  // namespace openefs::control
