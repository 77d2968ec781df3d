// What `cluster init`, `join` and `set` share about the client networks.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "metadata/client/metadata_client.h"

namespace openefs::cli {

CLI::Option* AddClientNetworksOption(CLI::App& command, std::vector<std::string>* networks);
CLI::Option* AddFurtherNetworksOption(CLI::App& command, std::vector<std::string>* networks);

// Says who can mount the first file system. It prints nothing if the cluster does not answer.
void PrintClientNetworksNotice(metadata::MetadataClient& client);

}  // namespace openefs::cli
