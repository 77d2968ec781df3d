// Questions to a server that speaks AWS KMS.
#pragma once

#include <boost/json/object.hpp>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/config/kms_settings.h"
#include "common/stop_signal.h"
#include "control/web/http/http_client.h"
#include "control/web/http/instance_credentials.h"

namespace openefs::control {

// For an error of KmsClient::Call: its name, as "DisabledException". Empty: the KMS gave none.
std::string KmsErrorOf(const absl::Status& status);

// One thread at a time.
class KmsClient {
 public:
  KmsClient(KmsSettings settings, std::shared_ptr<StopSignal> signal);

  // Asks for `action` ("Decrypt"). One line says what the KMS has answered. Blocks. What the KMS
  // says of the key:
  //   FAILED_PRECONDITION: it is disabled, awaits its deletion, or this cluster may not use it
  //   NOT_FOUND: there is none
  //   DATA_LOSS: it has not encrypted this ciphertext, or not in this context
  //   INVALID_ARGUMENT: it can't be meant
  // UNAVAILABLE is everything else: nothing follows for the key from an answer that did not come,
  // from a KMS that is busy or broken, or from wrong credentials.
  absl::StatusOr<boost::json::object> Call(const std::string& action,
                                           const boost::json::object& members);

 private:
  absl::StatusOr<Credentials> FindSigner();

  const KmsSettings settings_;
  InstanceCredentials instance_;
  HttpClient http_;
  // Also set once keys were found, so that a file that is being rewritten changes no identity.
  bool expects_keys_ = !settings_.credentials_file.empty();
  bool logged_role_ = false;
};

}  // namespace openefs::control
