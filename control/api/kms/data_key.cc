#include "control/api/kms/data_key.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "control/api/kms/ciphertext.h"
#include "control/api/kms/errors.h"
#include "control/api/kms/keys.h"

namespace openefs::control::kms {
namespace {

// 0: the request does not say, or says it twice.
size_t BytesWanted(const Call& call) {
  const std::string spec = call.input.Text("KeySpec");
  if (spec.empty() == !call.input.Has("NumberOfBytes")) return 0;
  if (spec.empty()) return static_cast<size_t>(call.input.Number("NumberOfBytes"));
  return spec == "AES_256" ? 32 : spec == "AES_128" ? 16 : 0;
}

}  // namespace

ApiResult MakeDataKey(const Call& call, bool with_plaintext) {
  if (auto error = CheckAlgorithm(call)) return *std::move(error);
  const size_t bytes = BytesWanted(call);
  if (bytes == 0) return Invalid("Specify either KeySpec (AES_256 or AES_128) or NumberOfBytes.");
  FoundKey found = FindKeyToUse(call, call.input.Text("KeyId"));
  if (auto* error = std::get_if<ApiError>(&found)) return std::move(*error);
  const pb::KmsKey& key = std::get<pb::KmsKey>(found);
  const std::string data_key = call.services.random.Bytes(bytes);
  auto blob = EncryptFor(call, key, data_key);
  if (auto* error = std::get_if<ApiError>(&blob)) return std::move(*error);
  boost::json::object body = {{"CiphertextBlob", std::get<std::string>(blob)},
                              {"KeyId", ArnOf(call, key)}};
  if (with_plaintext) body["Plaintext"] = absl::Base64Escape(data_key);
  return efs::Reply(200, std::move(body));
}

}  // namespace openefs::control::kms
