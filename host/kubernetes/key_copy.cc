#include "host/kubernetes/key_copy.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/crypto/sha256.h"

namespace openefs {

KeyCopy::KeyCopy(KubernetesClient* api, const std::string& name, std::string copy_namespace)
    : api_(api),
      secret_(absl::StrCat(name, "-keys.", api->own_namespace())),
      namespace_(std::move(copy_namespace)) {}

std::string KeyCopy::Collection() const {
  return absl::StrCat("/api/v1/namespaces/", namespace_, "/secrets");
}

absl::StatusOr<std::string> KeyCopy::Find(const std::string& key) const {
  std::string text;
  if (namespace_.empty()) return text;
  const auto secret = api_->Get(absl::StrCat(Collection(), "/", secret_));
  if (absl::IsNotFound(secret.status())) return text;
  if (!secret.ok()) return secret.status();
  if (absl::Base64Unescape(TextAt(*secret, "/data/" + key), &text)) return text;
  return absl::DataLossError(absl::StrCat(key, " in the Secret ", secret_, " is malformed"));
}

// A merge patch only adds, so a wrong key in the release's own Secret destroys no right one.
absl::Status KeyCopy::Keep(const std::string& key, const std::string& text) const {
  constexpr size_t kDigestDigits = 12;
  if (namespace_.empty()) return absl::OkStatus();
  boost::json::object secret;
  secret["metadata"].emplace_object()["name"] = secret_;
  boost::json::object& data = secret["data"].emplace_object();
  data[key] = absl::Base64Escape(text);
  data[absl::StrCat(key, ".", Sha256Hex(text).substr(0, kDigestDigits))] = absl::Base64Escape(text);
  const std::string path = absl::StrCat(Collection(), "/", secret_);
  absl::Status status = api_->Patch(path, secret);
  if (absl::IsNotFound(status)) status = api_->Create(Collection(), secret);
  if (absl::IsAborted(status)) status = api_->Patch(path, secret);  // the first reply was lost
  if (status.ok()) return status;
  return {status.code(), absl::StrCat("rootKey.copyNamespace: cannot keep a copy of ", key, " in ",
                                      namespace_, ": ", status.message())};
}

}  // namespace openefs
