#include "control/api/kms/key_policy.h"

#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "control/api/kms/errors.h"

namespace openefs::control::kms {
namespace {

namespace json = boost::json;

json::object DefaultStatement(const std::string& account) {
  return {{"Effect", "Allow"},
          {"Principal", {{"AWS", "arn:aws:iam::" + account + ":root"}}},
          {"Action", "kms:*"},
          {"Resource", "*"}};
}

// `document` may name its statement, and have it in a list.
bool IsDefault(const std::string& document, const std::string& account) {
  json::error_code error;
  const json::value policy = json::parse(document, error);
  if (error || !policy.is_object()) return false;
  const json::value* statement = policy.get_object().if_contains("Statement");
  if (statement != nullptr && statement->is_array() && statement->get_array().size() == 1) {
    statement = &statement->get_array().front();
  }
  if (statement == nullptr || !statement->is_object()) return false;
  json::object said = statement->get_object();
  said.erase("Sid");
  return said == DefaultStatement(account);
}

}  // namespace

std::string DefaultKeyPolicy(const std::string& account) {
  json::object statement = DefaultStatement(account);
  statement["Sid"] = "Enable IAM User Permissions";
  return json::serialize(json::object{{"Version", "2012-10-17"},
                                      {"Id", "key-default-1"},
                                      {"Statement", json::array{std::move(statement)}}});
}

std::optional<ApiError> CheckKeyPolicy(const efs::Call& call) {
  const std::string policy = call.input.Text("Policy");
  if (policy.empty() || IsDefault(policy, call.caller.account)) return std::nullopt;
  return Unsupported(
      "Only the default key policy is supported; control access in the policies of access keys.");
}

}  // namespace openefs::control::kms
