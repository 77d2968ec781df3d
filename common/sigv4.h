// AWS Signature Version 4, as far as requests to the API and the certificates of clients share it:
// whoever signs builds a canonical request, and both sides compute the same signature from it.
#pragma once

#include <string>
#include <string_view>

namespace openefs {

struct SigningScope {
  std::string date;  // "20261120"
  std::string region;
  std::string service;  // "elasticfilesystem"

  // "20261120/us-east-1/elasticfilesystem/aws4_request", as credentials have it behind the key's
  // id.
  std::string Text() const;
};

// 64 hex digits. `time` is that of the request: "20261120T080000Z".
std::string SignSigv4(std::string_view secret, const SigningScope& scope, std::string_view time,
                      std::string_view canonical_request);

// In the same time whether they differ at the beginning or at the end.
bool SameSignature(std::string_view one, std::string_view other);

}  // namespace openefs
