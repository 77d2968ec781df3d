#include "host/kubernetes/visitor.h"

#include <cstdint>

#include "common/assign_or_return.h"
#include "common/calls/channel.h"
#include "common/clock.h"
#include "common/return_if_error.h"
#include "common/tls/authority.h"
#include "control/cluster/enrolment/certificate_file.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "host/setup/addresses.h"

namespace openefs {

absl::StatusOr<calls::SecurityPtr> MakeVisitor(const tls::Credential& authority,
                                               const ClusterRecord& record, const std::string& zone,
                                               const std::string& directory) {
  // It serves for one visit. The rest is a margin for wrong clocks.
  constexpr int64_t kValidSeconds = 3'600;
  OPENEFS_ASSIGN_OR_RETURN(
      const std::string credential,
      tls::MakeRoleCredential(authority, {record.cluster_id, zone, Role::kControl},
                              SystemClock::Get()->WallMs() / 1'000 + kValidSeconds));
  const std::string own = directory + "/control.pem";
  const std::string ca = directory + "/ca.pem";
  OPENEFS_RETURN_IF_ERROR(control::WriteCertificateFile(own, credential));
  OPENEFS_RETURN_IF_ERROR(control::WriteCertificateFile(ca, authority.certificate));
  return calls::LoadSecurity({own, own, ca});
}

absl::StatusOr<pb::MetadataNodeStatus> AskPod(const std::string& pod,
                                              const calls::SecurityPtr& visitor) {
  return control::AskMetadataNode(
      *calls::MakeChannel(HostPort(pod, kMetadataPort), nullptr, {visitor}));
}

absl::StatusOr<control::MetadataAnswers> AskRunningPods(const ClusterRecord& record,
                                                        const SealingKey& root_key) {
  control::MetadataAnswers answers;
  if (record.cluster_id.empty() || record.zones.empty()) return answers;
  const absl::StatusOr<tls::Credential> authority = tls::AuthorityOf(root_key, record.authority);
  // Once a rotation has removed the first root key, only the metadata nodes can sign.
  if (!authority.ok()) return answers;
  const std::string& any_zone = record.zones.begin()->second;
  OPENEFS_ASSIGN_OR_RETURN(const auto visitor,
                           MakeVisitor(*authority, record, any_zone, "/tmp/visitor"));
  for (const auto& [pod, zone] : record.zones) {
    const absl::StatusOr<pb::MetadataNodeStatus> answer = AskPod(pod, visitor);
    if (answer.ok()) answers[answer->node_id()] = *answer;
  }
  return answers;
}

}  // namespace openefs
