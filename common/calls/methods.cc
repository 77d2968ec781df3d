#include "common/calls/methods.h"

#include <array>
#include <utility>

#include "common/calls/peer_rights.h"

namespace openefs::calls {
namespace {

constexpr unsigned Bit(Role role) { return 1u << static_cast<unsigned>(role); }
constexpr unsigned kMetadata = Bit(Role::kMetadata);
constexpr unsigned kFrontend = Bit(Role::kFrontend);
constexpr unsigned kControl = Bit(Role::kControl);
constexpr unsigned kEveryRole = kMetadata | Bit(Role::kDataNode) | kFrontend | kControl;
constexpr unsigned kNewHost = 1u << 31;

// The streams.
constexpr char kExecute[] = "/openefs.pb.Metadata/Execute";
constexpr char kExchange[] = "/openefs.pb.Replication/Exchange";
constexpr char kTransfer[] = "/openefs.pb.DataNodes/Transfer";
constexpr char kAnyStream[] = "";

struct Row {
  Method method;
  const char* name;
  const char* path;
  unsigned callers;
};

// The subcommands that administer a cluster show the certificate of a metadata or control node.
constexpr std::array kTable = {
    Row{Method::kMetadataExecute, "metadata_execute", kExecute, kEveryRole},
    Row{Method::kMetadataRun, "metadata_run", "/openefs.pb.Metadata/Run", kEveryRole},
    Row{Method::kMetadataStatus, "metadata_status", "/openefs.pb.Metadata/Status", kEveryRole},
    Row{Method::kMetadataCheck, "metadata_check", "/openefs.pb.Administration/Check",
        kMetadata | kControl},
    Row{Method::kMetadataAdmin, "metadata_admin", "/openefs.pb.Administration/Administer",
        kMetadata | kControl},
    Row{Method::kEnrol, "enrol", "/openefs.pb.Administration/EnrolHost", kNewHost},
    Row{Method::kRenewCertificate, "renew_certificate",
        "/openefs.pb.Administration/RenewCertificate", kEveryRole},
    Row{Method::kVault, "vault", "/openefs.pb.Vault/Ask", kFrontend},
    Row{Method::kRaftMessages, "raft_messages", kExchange, kMetadata},
    Row{Method::kPeerHello, "peer_hello", kExchange, kMetadata},
    Row{Method::kSnapshot, "snapshot", kExchange, kMetadata},
    Row{Method::kRelay, "relay", kExecute, kEveryRole},
    Row{Method::kRelayProbe, "relay_probe", kExecute, kEveryRole},
    Row{Method::kLinkReport, "link_report", kExecute, kMetadata},
    Row{Method::kLinkProbe, "link_probe", kAnyStream, kEveryRole},
    // Metadata nodes put and get fragments as relays.
    Row{Method::kPutFragment, "put_fragment", kTransfer, kMetadata | kFrontend | kControl},
    Row{Method::kGetFragment, "get_fragment", kTransfer, kMetadata | kFrontend | kControl},
    Row{Method::kDeleteFragments, "delete_fragments", "/openefs.pb.DataNodes/DeleteFragments",
        kControl},
    Row{Method::kListFragments, "list_fragments", "/openefs.pb.DataNodes/ListFragments",
        kMetadata | kControl},
    Row{Method::kAdoptPlaces, "adopt_places", "/openefs.pb.DataNodes/AdoptPlaces", kControl},
    Row{Method::kDataNodeStatus, "data_node_status", "/openefs.pb.DataNodes/Status",
        kMetadata | kControl},
};

Row RowOf(Method method) {
  for (const Row& row : kTable) {
    if (row.method == method) return row;
  }
  return {method, "unknown", "", 0};
}

}  // namespace

const char* MethodName(Method method) { return RowOf(method).name; }

const char* PathOf(Method method) { return RowOf(method).path; }

bool IsUnary(Method method) {
  const std::string_view path = PathOf(method);
  return !path.empty() && !IsStreamPath(path);
}

bool IsStreamPath(std::string_view path) {
  return path == kExecute || path == kExchange || path == kTransfer;
}

bool MayCall(std::optional<Role> caller, Method method) {
  return (RowOf(method).callers & (caller.has_value() ? Bit(*caller) : kNewHost)) != 0;
}

OriginHandler OnlyWhoMay(Method method, OriginHandler handler) {
  return
      [method, handler = std::move(handler)](Message request, ReplyCallback reply, Origin& origin) {
        const absl::Status allowed = origin.rights().Check(method);
        if (!allowed.ok()) return reply(allowed);
        handler(std::move(request), std::move(reply), origin);
      };
}

}  // namespace openefs::calls
