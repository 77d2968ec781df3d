#include "control/api/efs/encryption.h"

#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "control/api/efs/errors.h"
#include "control/core/resources/master_keys.h"
#include "control/core/resources/metadata_error.h"
#include "metadata/secrets/own_kms.h"

namespace openefs::control::efs {
namespace {

// That of EFS may be named, too.
std::variant<pb::KmsKey, ApiError> FindKey(const Call& call) {
  const Network& network = call.services.network;
  const std::string& account = call.caller.account;
  const std::string name = call.input.Text("KmsKeyId");
  if (name.empty() || PlainKeyName(network, account, name) == kEfsAlias) {
    return FindOrMakeEfsKey(call.records, call.services, account);
  }
  auto key = FindMasterKey(call.records, network, account, name);
  if (!key) return BadRequest(absl::StrCat("KmsKeyId: there is no key '", name, "'."));
  if (key->state() != pb::KmsKey::ENABLED) {
    return BadRequest(absl::StrCat("KmsKeyId: the key '", name, "' is not enabled."));
  }
  return *std::move(key);
}

// The KMS is the judge of whether there is such a key, and whether this cluster may use it.
std::optional<ApiError> AddOutsideKey(const Call& call, pb::EfsFileSystem* file_system) {
  const std::string& endpoint = call.services.network.kms;
  if (call.services.outside_kms == nullptr) {
    return BadRequest(absl::StrCat("Keys come from the KMS at ", endpoint,
                                   ", which is not configured for this process: set `kms` in its "
                                   "configuration, or OPENEFS_KMS for `openefs dev`."));
  }
  std::string name = call.input.Text("KmsKeyId");
  if (name.ends_with(kEfsAlias)) name.clear();
  const absl::Status added = call.services.outside_kms->AddDataKey(name, file_system);
  if (added.ok()) return std::nullopt;
  const std::string message(added.message());
  if (absl::IsFailedPrecondition(added)) return BadRequest(absl::StrCat("KmsKeyId: ", message));
  return ApiError{503, "ServiceUnavailable", message, {}};
}

}  // namespace

std::optional<ApiError> AddEncryption(const Call& call, pb::EfsFileSystem* file_system) {
  const bool asked = call.input.Flag("Encrypted");
  if (!call.input.Text("KmsKeyId").empty() && !asked) {
    return BadRequest("KmsKeyId is for encrypted file systems; set Encrypted to true.");
  }
  const bool usual = call.services.root_key != nullptr && !call.input.Has("Encrypted");
  if (!asked && !usual) return std::nullopt;
  file_system->set_encrypted_by_default(usual);
  if (auto error = CheckRootKey(call.services, "BadRequest")) {
    if (error->status == 400) error->message.insert(0, "Encrypted can't be true: ");
    return error;
  }
  const bool is_outside =
      !call.services.network.kms.empty() || call.services.outside_kms != nullptr;
  if (is_outside) return AddOutsideKey(call, file_system);
  auto found = FindKey(call);
  if (auto* error = std::get_if<ApiError>(&found)) return std::move(*error);
  const pb::KmsKey& key = std::get<pb::KmsKey>(found);
  metadata::OwnKms own(call.services.root_key, [&key](const std::string&) { return key; });
  const absl::Status added = own.AddDataKey(key.id(), file_system);
  if (!added.ok()) return ErrorOf(added);
  return std::nullopt;
}

}  // namespace openefs::control::efs
