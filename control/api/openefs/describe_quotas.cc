#include <algorithm>
#include <functional>

#include "control/api/efs/errors.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/home_directories.h"
#include "control/api/openefs/quotas.h"
#include "control/file_systems/quotas/quota_text.h"

namespace openefs::control::api {
namespace {

constexpr int64_t kQuotasPerPage = 100;

ApiResult DescribeNamedQuota(const efs::Call& call, const pb::EfsFileSystem& file_system) {
  const auto named = FindNamedQuota(call, file_system);
  if (const auto* error = std::get_if<ApiError>(&named)) return *error;
  const auto& quota = std::get<metadata::QuotaSummary>(named);
  if (!quota.Exists()) return QuotaNotFound(quota.id);
  boost::json::object body;
  body["Quotas"] = DescribeQuotaList(call, file_system, {quota});
  return efs::Reply(200, std::move(body));
}

}  // namespace

ApiResult DescribeQuotas(const efs::Call& call) {
  const auto found = FindQuotaFileSystem(call);
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  const auto& file_system = std::get<pb::EfsFileSystem>(found);
  if (NamesQuota(call)) return DescribeNamedQuota(call, file_system);

  const std::optional<pb::QuotaId> after = ParseQuotaId(call.input.Text("NextToken"));
  if (call.input.Has("NextToken") && !after.has_value())
    return efs::BadRequest("NextToken must be one that DescribeQuotas has returned.");
  const auto limit = static_cast<uint32_t>(
      call.input.Has("MaxResults") ? std::min(call.input.Number("MaxResults"), kQuotasPerPage)
                                   : kQuotasPerPage);
  const bool fullest = call.input.Flag("Fullest");
  if (fullest && after.has_value()) return efs::BadRequest("Fullest has no further pages.");
  metadata::QuotaAdmin admin(&call.services.metadata, file_system.fs_id());
  auto page = fullest ? admin.ListAll() : admin.List(after, limit + 1);
  if (!page.ok()) return QuotaError(page.status());
  boost::json::object body;
  if (fullest) {
    body["NumberOfQuotas"] = page->quotas.size();
    std::ranges::stable_sort(page->quotas, std::greater(), [](const auto& quota) {
      return FullnessOf(quota.used, quota.record.limit());
    });
    if (page->quotas.size() > limit) page->quotas.resize(limit);
  } else if (page->quotas.size() > limit) {
    page->quotas.pop_back();
    body["NextToken"] = QuotaIdText(page->quotas.back().id);
  }
  body["Quotas"] = DescribeQuotaList(call, file_system, page->quotas);
  boost::json::array defaults;
  for (const auto& rule : file_system.default_quotas().rules())
    defaults.push_back(DescribeDefaultQuota(rule));
  if (!defaults.empty()) body["DefaultQuotas"] = std::move(defaults);
  return efs::Reply(200, std::move(body));
}

}  // namespace openefs::control::api
