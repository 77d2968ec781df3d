// The way past the loss scan for commands that give up disks, when files have lost data for good.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "control/cluster/repair/loss_scan.h"

namespace openefs::cli {

CLI::Option* AddAcceptLostBlobsOption(CLI::App& command, uint64_t* blobs);

// Runs the scan. `advice` follows the error that names the number of lost blobs.
absl::Status CheckLostBlobs(control::LossScanRunner& scan, const std::string& advice);

}  // namespace openefs::cli
