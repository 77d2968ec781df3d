#include "control/cluster/enrolment/join_token.h"

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/strip.h"
#include "proto/enrolment.pb.h"

namespace openefs::control {
namespace {

constexpr size_t kFingerprintBytes = 32;

}  // namespace

std::string JoinToken::ToString() const {
  pb::JoinTokenText limit;
  limit.mutable_roles()->Add(roles.begin(), roles.end());
  limit.set_certificate_end_s(certificate_end_s);
  limit.set_signature(signature);
  pb::JoinTokenText text;
  for (const std::string& member : members) text.add_members(member);
  text.set_authority(authority);
  text.set_id(id);
  text.set_secret(secret);
  // The secret stays last, so that no beginning of a token is a token.
  return std::string(kPrefix) +
         absl::WebSafeBase64Escape(limit.SerializeAsString() + text.SerializeAsString());
}

absl::StatusOr<JoinToken> JoinToken::Parse(absl::string_view text) {
  text = absl::StripAsciiWhitespace(text);
  std::string bytes;
  pb::JoinTokenText parsed;
  const bool whole = absl::ConsumePrefix(&text, kPrefix) &&
                     absl::WebSafeBase64Unescape(text, &bytes) && parsed.ParseFromString(bytes) &&
                     parsed.members_size() > 0 && parsed.authority().size() == kFingerprintBytes &&
                     !parsed.id().empty() && parsed.secret().size() == kSecretBytes &&
                     !parsed.signature().empty();
  if (!whole) {
    return absl::InvalidArgumentError(
        "this is no token, or not all of it: copy the whole word that begins with \"openefs1.\"");
  }
  return JoinToken{{parsed.members().begin(), parsed.members().end()},
                   parsed.authority(),
                   parsed.id(),
                   parsed.secret(),
                   {parsed.roles().begin(), parsed.roles().end()},
                   parsed.certificate_end_s(),
                   parsed.signature()};
}

}  // namespace openefs::control
