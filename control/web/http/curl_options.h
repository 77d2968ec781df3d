// Options of libcurl that HTTP and mail share. `curl` is an easy handle.
#pragma once

#include <string>

#include "common/stop_signal.h"

namespace openefs::control {

// Those in `pem`, or else in `file`, or else those that the system trusts.
void SetTrustedAuthorities(void* curl, const std::string& file, std::string pem);

// `signal` outlives the transfer.
void EndTransferOnStop(void* curl, StopSignal* signal);

}  // namespace openefs::control
