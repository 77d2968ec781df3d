// What a metadata node does for hosts that join, and for certificates that are renewed.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "common/calls/channel.h"
#include "common/calls/security.h"
#include "common/ids.h"
#include "common/stop_signal.h"
#include "common/tls/authority.h"
#include "common/worker_pool.h"
#include "control/cluster/enrolment/wrong_tokens.h"
#include "metadata/client/metadata_client.h"
#include "proto/enrolment.pb.h"

namespace openefs::control {

struct EnrolmentOptions {
  calls::SecurityPtr security;                   // of this node
  std::string root_key_file;                     // empty: nobody can be enrolled
  std::string authority_file;                    // PEM: by which the roles know each other
  std::map<NodeId, std::string> metadata_nodes;  // host:port, to begin with
  // Called once, when somebody asks for the first time.
  std::function<std::unique_ptr<metadata::MetadataClient>()> connect;
};

class EnrolmentService {
 public:
  explicit EnrolmentService(EnrolmentOptions options);
  ~EnrolmentService();  // the server has stopped

  // Registers kEnrol and kRenewCertificate.
  void Serve(calls::Server& server);

  // From now on requests end with UNAVAILABLE, those under way too.
  void Stop();

 private:
  void Add(calls::ReplyCallback reply, absl::AnyInvocable<absl::StatusOr<std::string>()> answer);
  metadata::MetadataClient& Client();

  absl::StatusOr<std::string> Enrol(const std::string& address, const pb::EnrolRequest& request);
  absl::Status CheckToken(const std::string& address, const pb::EnrolRequest& request,
                          int64_t now_ms);
  absl::StatusOr<tls::Credential> Authority();
  absl::StatusOr<std::string> Renew(const tls::Identity& caller,
                                    const pb::RenewCertificateRequest& request);

  // Constant.
  const EnrolmentOptions options_;
  const std::shared_ptr<StopSignal> stop_ = std::make_shared<StopSignal>();

  // The worker's.
  std::unique_ptr<metadata::MetadataClient> client_;
  WrongTokens wrong_tokens_;

  WorkerPool worker_;  // one thread; last: it uses the rest
};

}  // namespace openefs::control
