#include "common/calls/grpc_status.h"

#include <grpcpp/support/status.h>

#include <string>

#include "absl/strings/cord.h"

namespace openefs::calls {
namespace {

// gRPC takes 8 KiB of trailers, and may need three bytes for one of the text.
constexpr size_t kMaxErrorBytes = 2'048;

constexpr char kRevokedPayload[] = "openefs/revoked";
// By gRPC's convention a google.rpc.Status: { code: 7 details { type_url: "openefs/revoked" } }.
constexpr char kRevokedDetails[] = "\x08\x07\x1a\x11\x0a\x0fopenefs/revoked";

}  // namespace

absl::Status MarkRevoked(absl::Status status) {
  status.SetPayload(kRevokedPayload, absl::Cord());
  return status;
}

bool IsRevokedCertificate(const absl::Status& status) {
  return status.GetPayload(kRevokedPayload).has_value();
}

absl::Status RevokedCallerError() {
  return MarkRevoked(absl::PermissionDeniedError("the caller's certificate is revoked"));
}

grpc::Status ToGrpcStatus(const absl::Status& status) {
  return {static_cast<grpc::StatusCode>(status.code()),
          std::string(status.message().substr(0, kMaxErrorBytes)),
          IsRevokedCertificate(status) ? kRevokedDetails : ""};
}

absl::Status FromGrpcStatus(const grpc::Status& status) {
  absl::Status error(static_cast<absl::StatusCode>(status.error_code()), status.error_message());
  const bool is_revoked =
      absl::IsPermissionDenied(error) && status.error_details() == kRevokedDetails;
  return is_revoked ? MarkRevoked(error) : error;
}

}  // namespace openefs::calls
