#include "cli/cluster/client_networks.h"

#include "absl/strings/str_cat.h"
#include "cli/input/network_option.h"
#include "cli/output/notice.h"
#include "control/core/resources/client_networks.h"
#include "metadata/client/client_networks.h"

namespace openefs::cli {
namespace {

CLI::Option* AsNetworkList(CLI::Option* option) {
  return option->allow_extra_args(false)->delimiter(',')->transform(
      CLI::Validator(ParseClientNetworkOption, "NETWORK"));
}

}  // namespace

CLI::Option* AddClientNetworksOption(CLI::App& command, std::vector<std::string>* networks) {
  return AsNetworkList(command.add_option(
      "--client-networks", *networks,
      "All networks whose clients may mount by default, such as hosts,10.8.0.0/16,2001:db8::/48. "
      "`hosts`, the default, stands for the hosts' own private networks"));
}

CLI::Option* AddFurtherNetworksOption(CLI::App& command, std::vector<std::string>* networks) {
  return AsNetworkList(command.add_option("--add-client-networks", *networks,
                                          "Further client networks, beside the present ones"));
}

void PrintClientNetworksNotice(metadata::MetadataClient& client) {
  metadata::RecordStore records(&client);
  const auto networks = control::ReadClientNetworks(records);
  if (!networks.ok()) return;
  PrintNotice(absl::StrCat(
      networks->empty() ? "This host is in no private network, so no other host can mount yet."
                        : absl::StrCat("Client networks: ", metadata::NetworksText(*networks), "."),
      " To admit others, see --client-networks in `openefs cluster set --help`."));
}

}  // namespace openefs::cli
