#include "host/kubernetes/driver_keys.h"

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/crypto/root_key.h"
#include "common/log.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "common/text_file.h"
#include "control/cluster/keys/access_key_admin.h"
#include "control/core/records/test_scale.h"
#include "control/web/http/credentials.h"
#include "metadata/client/each_record.h"
#include "metadata/secrets/root_key_claim.h"

namespace openefs {
namespace {

// Each node's kubelet needs up to two minutes to deliver a changed Secret.
constexpr int64_t kReplacedKeyGraceMs = 5 * 60'000;

// A record for each key that came from a Secret, because operators may give the user other keys.
// Their revisions order the keys, so a pod with an outdated Secret removes no newer key.
std::string KeyMarksOf(const std::string& user) { return "chart-key/" + user + "/"; }

absl::Status MarkKeyAsNewest(metadata::RecordStore& records, const std::string& user,
                             const std::string& id) {
  // A record that stays the same would keep its revision.
  const std::string nonce = absl::StrCat(SystemRandom::Get()->Next64());
  return records.Change(metadata::RecordChange().Put(KeyMarksOf(user) + id, nonce)).status();
}

absl::Status RemoveKeysBefore(metadata::RecordStore& records, const std::string& user,
                              const std::string& id) {
  const std::string prefix = KeyMarksOf(user);
  OPENEFS_ASSIGN_OR_RETURN(const metadata::Record own, records.Read(prefix + id));
  return metadata::ForEachRecord(records, prefix, [&](const auto& mark) -> absl::Status {
    if (mark.revision >= own.revision) return absl::OkStatus();
    const std::string replaced = mark.key.substr(prefix.size());
    metadata::RecordChange removal;
    removal.If(mark).Remove(mark.key).Remove(efs_keys::AccessKey(replaced));
    OPENEFS_ASSIGN_OR_RETURN(const bool is_removed, records.Change(removal));
    if (is_removed) Log(LogLevel::kInfo, "cli.key_replaced", {{"user", user}, {"key", replaced}});
    return absl::OkStatus();
  });
}

}  // namespace

absl::Status DriverKeys::Update(metadata::RecordStore& records) {
  for (const Source& source : sources_) OPENEFS_RETURN_IF_ERROR(UpdateUser(source, records));
  return absl::OkStatus();
}

absl::Status DriverKeys::UpdateUser(const Source& source, metadata::RecordStore& records) {
  const auto& [user, credentials_file, policy_file] = source;
  KmsSettings file;
  file.credentials_file = credentials_file;
  OPENEFS_ASSIGN_OR_RETURN(const auto key, control::FindCredentials(file));
  OPENEFS_ASSIGN_OR_RETURN(const std::string policy, ReadTextFile(policy_file));
  if (policy.empty()) return absl::InvalidArgumentError(policy_file + " is empty");
  std::string content = absl::StrCat(key.access_key, " ", key.secret, " ", policy);
  const int64_t now_ms = SystemClock::Get()->MonotonicMs();
  Installed& installed = installed_[user];
  if (installed.content != content) {
    OPENEFS_ASSIGN_OR_RETURN(const SealingKey root_key, ReadRootKey(root_key_file_));
    OPENEFS_RETURN_IF_ERROR(metadata::ClaimForRootKey(records, root_key));
    OPENEFS_RETURN_IF_ERROR(MarkKeyAsNewest(records, user, key.access_key));
    OPENEFS_RETURN_IF_ERROR(control::PutAccessKey(records, &root_key, key.access_key, key.secret,
                                                  {.user = user, .policy = policy})
                                .status());
    installed = {std::move(content), now_ms + control::ScaledWaitMs(kReplacedKeyGraceMs)};
  }
  if (installed.removal_ms && now_ms >= *installed.removal_ms) {
    OPENEFS_RETURN_IF_ERROR(RemoveKeysBefore(records, user, key.access_key));
    installed.removal_ms.reset();
  }
  return absl::OkStatus();
}

}  // namespace openefs
