#include "absl/strings/str_cat.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/rates.h"

namespace openefs::control::api {
namespace {

// The rates stand in the record of the file system, beside its policy and its tags.
constexpr size_t kMaxWithRates = 500;

std::optional<ApiError> CheckCount(const pb::EfsFileSystem& file_system) {
  if (file_system.access_point_rates().size() <= kMaxWithRates) return std::nullopt;
  return ApiError{
      403,
      "AccessPointLimitExceeded",
      absl::StrCat("At most ", kMaxWithRates, " access points of a file system may have rates."),
      {}};
}

}  // namespace

ApiResult UpdateAccessPointLimits(const efs::Call& call) {
  const std::string id = efs::IdOf(call, call.input.Text("AccessPointId"));
  const auto access_point = efs::FindAccessPoint(call, id);
  if (!access_point) return efs::AccessPointNotFound(id);
  auto file_system = efs::FindFileSystem(call, access_point->file_system());
  if (!file_system) return efs::FileSystemNotFound(access_point->file_system());
  if (file_system->state() != pb::EFS_AVAILABLE) return efs::NotAvailable(*file_system);
  auto& all = *file_system->mutable_access_point_rates();
  if (auto error = SetRates(call.input, &all[id])) return *error;
  const pb::Rates rates = all[id];
  if (rates.guaranteed() == 0 && rates.highest() == 0) all.erase(id);
  if (auto error = CheckCount(*file_system)) return *error;
  efs::Store(call, *file_system);
  return efs::Reply(200, DescribeRates(rates));
}

}  // namespace openefs::control::api
