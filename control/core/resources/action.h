// What an action of the API gets and gives back. One action is one file below control/api; it
// holds nothing, so any number of API servers run beside each other, and whatever it decides by
// goes into the conditions of its change (metadata/client/record_store.h).
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "common/clock.h"
#include "common/config/api_limits.h"
#include "common/crypto/sealing_key.h"
#include "common/random.h"
#include "metadata/client/record_store.h"
#include "metadata/secrets/key_service.h"

namespace openefs::datastore {
class BlobClient;
}
namespace openefs::metadata {
class DataKeys;
}

namespace openefs::control {

class ClusterMonitor;
class Draft;

// Whose credentials signed the request.
struct Caller {
  std::string account;  // 12 digits
  std::string user;
  std::string access_key;  // its id
  std::string address{};   // IP
  std::string role{};      // instead of `user`
  std::string policy{};    // of the access key; empty: it has none
  bool secure = true;      // its request came over TLS, or over no connection at all
};

// The one network of a cluster, as its configuration describes it (design: EC2's describe calls
// answer from it).
struct Subnet {
  std::string id;       // "subnet-" and 17 hex digits
  std::string zone;     // as data nodes and front-ends name it: "az-1"
  std::string zone_id;  // "use1-az1"
  // Its pools of addresses, of which one may be empty.
  std::string cidr;            // "127.1.0.0/16"
  std::string ipv6_cidr = {};  // "fd00:1::100/120"
};
struct Network {
  std::string region;           // "us-east-1"
  std::string vpc;              // "vpc-" and 17 hex digits
  std::vector<Subnet> subnets;  // one for each zone
  int nfs_port = 2049;          // of the front-ends
  std::string kms = {};         // endpoint of the KMS that has taken the place of the cluster's own
};

// For actions that read the contents of files. Null: this server cannot.
struct FileDataAccess {
  datastore::BlobClient* blobs = nullptr;
  const metadata::DataKeys* keys = nullptr;
};

// What all actions share; outlives them. Any thread.
struct ApiServices {
  metadata::RecordStore& records;
  const Network& network;
  const ApiLimits& limits;
  const Clock& clock;
  RandomSource& random;
  metadata::MetadataClient& metadata;    // for how much file systems hold
  ClusterMonitor* cluster = nullptr;     // null: this server does not tell how the cluster is
  const SealingKey* root_key = nullptr;  // null: nothing is encrypted
  // Where Network::kms names one: that, unless this process does not know it.
  metadata::KeyService* outside_kms = nullptr;
  FileDataAccess data = {};
};

struct ApiRequest {
  const ApiServices& services;
  Caller caller;
  std::map<std::string, std::string> path;        // parameters of the URI, decoded
  std::multimap<std::string, std::string> query;  // decoded
  boost::json::object body;                       // empty where there was none
  // Set for a step of a procedure (control/api/efs/procedure.h): the action reads and writes
  // there, and commits nothing.
  Draft* procedure = nullptr;
};

struct ApiError {
  int status = 400;
  std::string code;                           // "FileSystemNotFound"
  std::string message;                        // names the field and the rule
  std::map<std::string, std::string> fields;  // further members: FileSystemId of an existing one
};

struct ApiReply {
  int status = 200;
  std::optional<boost::json::value> body;
  std::string binary = {};  // instead of `body`, for peers
};

using ApiResult = std::variant<ApiReply, ApiError>;

// An action of the rest-json protocol.
struct ApiAction {
  const char* name;    // "CreateFileSystem"
  const char* method;  // "POST"
  const char* uri;     // "/2015-02-01/file-systems/{FileSystemId}"; a final slash is optional
  ApiResult (*run)(const ApiRequest& request);
  // Of the request, as control/api/efs/model.h has them. Whatever else it says has no meaning.
  const char* members = "";
  const char* service = "elasticfilesystem";  // as policies name it before the action
};

// All actions of EFS (control/api/efs/actions.cc).
const std::vector<ApiAction>& EfsActions();
// Those beside them that the console asks (control/api/openefs/actions.cc).
const std::vector<ApiAction>& OpenefsActions();

}  // namespace openefs::control
