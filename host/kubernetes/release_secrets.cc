#include "host/kubernetes/release_secrets.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/crypto/root_key.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "control/cluster/keys/access_key_admin.h"
#include "host/kubernetes/key_copy.h"

namespace openefs {
namespace {

std::string RandomKeyText() {
  return absl::BytesToHexString(SystemRandom::Get()->Bytes(SealingKey::kBytes)) + "\n";
}

// Returns the Secret's text under `key`. A missing Secret is created with `fresh`. If that is
// empty, the error says that the Secret needs `content`.
absl::StatusOr<std::string> ProvideSecret(KubernetesClient& api, Remarks& remarks,
                                          const std::string& name, const std::string& key,
                                          const std::string& fresh,
                                          const std::string& content = "") {
  const std::string path = api.Namespaced("secrets/" + name);
  absl::StatusOr<boost::json::value> secret = api.Get(path);
  if (absl::IsNotFound(secret.status()) && !fresh.empty()) {
    boost::json::object made;
    made["metadata"].emplace_object()["name"] = name;
    made["stringData"].emplace_object()[key] = fresh;
    const absl::Status created = api.Create(api.Namespaced("secrets"), made);
    if (!created.ok() && !absl::IsAborted(created)) return created;
    remarks.Say("created the Secret " + name);
    secret = api.Get(path);
  }
  if (absl::IsNotFound(secret.status())) {
    return absl::FailedPreconditionError(
        absl::StrCat("there is no Secret ", name, " with ", content, ": kubectl -n ",
                     api.own_namespace(), " create secret generic ", name, " --from-file ", key));
  }
  if (!secret.ok()) return secret.status();
  std::string text;
  if (absl::Base64Unescape(TextAt(*secret, "/data/" + key), &text) && !text.empty()) return text;
  return absl::InvalidArgumentError(absl::StrCat("the Secret ", name, " has no key ", key));
}

absl::Status ProvideRecoveryKey(KubernetesClient& api, const KeyCopy& copy,
                                const SecretOptions& options, bool has_data, Remarks& remarks) {
  if (options.recovery_key.empty()) return absl::OkStatus();
  OPENEFS_ASSIGN_OR_RETURN(std::string fresh, copy.Find(kRecoveryKeyName));
  if (fresh.empty() || !has_data) fresh = options.generates_recovery_key ? RandomKeyText() : "";
  OPENEFS_ASSIGN_OR_RETURN(
      const std::string text,
      ProvideSecret(api, remarks, options.recovery_key, kRecoveryKeyName, fresh,
                    "the recovery key, and a new key would not open the backups"));
  return copy.Keep(kRecoveryKeyName, text);
}

}  // namespace

absl::StatusOr<SealingKey> ProvideSecrets(KubernetesClient& api, const std::string& name,
                                          const SecretOptions& options, bool has_data,
                                          Remarks& remarks) {
  const KeyCopy copy(&api, name, options.copy_namespace);
  OPENEFS_ASSIGN_OR_RETURN(const std::string kept, copy.Find(kRootKeyName));
  const std::string fresh_root_key = has_data ? kept : RandomKeyText();
  OPENEFS_ASSIGN_OR_RETURN(
      const std::string text,
      ProvideSecret(api, remarks, options.root_key, kRootKeyName,
                    options.generates_root_key ? fresh_root_key : "",
                    has_data ? "the root key, and a new key would not open the disks of the "
                               "earlier installation"
                             : "the root key"));
  absl::StatusOr<SealingKey> root_key = ParseRootKey(text);
  if (!root_key.ok()) {
    return absl::InvalidArgumentError(absl::StrCat("root-key in the Secret ", options.root_key,
                                                   ": ", root_key.status().message()));
  }
  OPENEFS_RETURN_IF_ERROR(copy.Keep(kRootKeyName, text));
  for (const std::string& secret : options.bucket_keys) {
    OPENEFS_RETURN_IF_ERROR(
        ProvideSecret(api, remarks, secret, "credentials", "", "the bucket's keys").status());
  }
  OPENEFS_RETURN_IF_ERROR(ProvideRecoveryKey(api, copy, options, has_data, remarks));
  for (const std::string& secret : options.access_keys) {
    const std::string fresh =
        absl::StrCat("[default]\naws_access_key_id = ", control::RandomAccessKeyId(),
                     "\naws_secret_access_key = ", control::RandomAccessSecret(), "\n");
    OPENEFS_RETURN_IF_ERROR(ProvideSecret(api, remarks, secret, "credentials", fresh).status());
  }
  return root_key;
}

}  // namespace openefs
