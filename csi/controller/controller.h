// The controller process: CSI's identity and controller services on one socket.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "csi/controller/api_client.h"

namespace openefs::csi {

struct ControllerOptions {
  std::string driver_name;
  std::string socket;
  std::string cluster_name;  // lower-case letters, digits and hyphens
  ApiSettings api;
};

class Controller {
 public:
  // Does not call the API.
  static absl::StatusOr<std::unique_ptr<Controller>> Start(const ControllerOptions& options);

  // Waits for running calls.
  virtual ~Controller() = default;
};

}  // namespace openefs::csi
