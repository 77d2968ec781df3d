// AWS Signature Version 4 (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_sigv.html) as
// a server checks it: who has signed a request? Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "control/web/http/http.h"

namespace openefs::control {

// Between the client's clock and ours, either way; as AWS. It also bounds for how long a request
// that somebody has seen can be sent again.
inline constexpr int64_t kMaxSkewMs = 15 * 60 * 1000;

// What an Authorization field says. Nothing of it is proved until CheckSignature has said so.
struct Authorization {
  std::string access_key;  // its id
  std::string date;        // "20150830"; with the next two the scope of the signature
  std::string region;      // any: Terraform signs for the region of what it deletes
  std::string service;     // "elasticfilesystem"
  std::vector<std::string> signed_headers;
  std::string signature;  // 64 hex digits
  std::string time;       // "20150830T123600Z"
};

struct SignatureError {
  enum class Kind {
    kMissing,     // it is not signed at all
    kIncomplete,  // or not in a way that could be checked
    kExpired,     // too long ago, or in the future
    kUnknownKey,
    kMismatch,
  };
  Kind kind;
  std::string message;  // as AWS puts it
};

std::variant<Authorization, SignatureError> ReadAuthorization(const HttpRequest& request,
                                                              int64_t now_ms);

// Nothing: whoever knows `secret` has signed this request, its body included.
std::optional<SignatureError> CheckSignature(const HttpRequest& request,
                                             const Authorization& authorization,
                                             const std::string& secret);

SignatureError UnknownKey();

// Who signs a request.
struct Credentials {
  std::string access_key;          // its id
  std::string secret;              // of that key
  std::string session_token = {};  // of one that is good for a while; empty: none
};

// The sender's part: adds what says when `request` was signed, and by whom. All of its headers are
// signed; "host" must be among them.
void Sign(const Credentials& credentials, const std::string& region, const std::string& service,
          int64_t unix_seconds, HttpRequest* request);

// What a client that knows `secret` puts into `authorization.signature`. Nothing: the query can't
// be decoded.
std::optional<std::string> SignatureOf(const HttpRequest& request,
                                       const Authorization& authorization,
                                       const std::string& secret);

}  // namespace openefs::control
