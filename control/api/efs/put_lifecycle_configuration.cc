#include <string>
#include <vector>
#include "absl/algorithm/container.h"
#include "control/api/efs/actions.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/lifecycle.h"
#include "control/api/efs/resources.h"

namespace openefs::control::efs {
namespace {

// The model has checked that `rule` is like "AFTER_30_DAYS".
uint32_t DaysOf(const std::string& rule) {
  return static_cast<uint32_t>(std::stoul(rule.substr(rule.find('_') + 1)));
}

std::optional<ApiError> AddTransition(const Input& item, pb::EfsFileSystem* file_system) {
  std::vector<const char*> named = {kToIa, kToArchive, kToPrimary};
  std::erase_if(named, [&](const char* name) { return !item.Has(name); });
  if (named.size() != 1) {
    return BadRequest("Each of the LifecyclePolicies must have exactly one transition.");
  }
  const std::string transition = named.front();
  if (absl::c_linear_search(file_system->lifecycle_order(), transition)) {
    return BadRequest("LifecyclePolicies must not have " + transition + " twice.");
  }
  file_system->add_lifecycle_order(transition);
  pb::LifecyclePolicy* policy = file_system->mutable_lifecycle();
  if (transition == kToIa) policy->set_ia_after_days(DaysOf(item.Text(kToIa)));
  if (transition == kToArchive) policy->set_archive_after_days(DaysOf(item.Text(kToArchive)));
  if (transition == kToPrimary) policy->set_back_after_access(true);
  return std::nullopt;
}

// The same transitions keep their version. Terraform sends an empty list for every new file system,
// which must not start a life cycle.
uint64_t VersionAfter(const pb::LifecyclePolicy& before, const pb::LifecyclePolicy& now) {
  const bool same = before.ia_after_days() == now.ia_after_days() &&
                    before.archive_after_days() == now.archive_after_days() &&
                    before.back_after_access() == now.back_after_access();
  return before.version() + (same ? 0 : 1);
}

}  // namespace

ApiResult PutLifecycleConfiguration(const Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  if (!IsAvailable(call, *file_system)) return NotAvailable(*file_system);
  const pb::LifecyclePolicy before = file_system->lifecycle();
  file_system->clear_lifecycle();
  file_system->clear_lifecycle_order();
  for (const Input& item : call.input.Parts("LifecyclePolicies")) {
    if (auto error = AddTransition(item, &*file_system)) return *error;
  }
  if (auto error = CheckLifecycle(*file_system)) return *error;
  file_system->mutable_lifecycle()->set_version(VersionAfter(before, file_system->lifecycle()));
  if (file_system->restoring()) file_system->mutable_origin()->set_own_lifecycle(true);
  Store(call, *file_system);
  return Reply(200, {{"LifecyclePolicies", DescribeLifecycle(*file_system)}});
}

}  // namespace openefs::control::efs
