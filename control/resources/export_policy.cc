#include "control/resources/export_policy.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "absl/strings/str_cat.h"
#include "common/policy/policy.h"

namespace openefs::control {
namespace {

// A policy admits nobody by default. Access keys have policies of their own, and gain nothing here.
constexpr char kAdmitStatement[] = R"({
  "Sid": "OpenefsAnonymousClients", "Effect": "Allow", "Principal": {"AWS": "*"},
  "Action": ["elasticfilesystem:ClientMount", "elasticfilesystem:ClientWrite",
             "elasticfilesystem:ClientRootAccess"],
  "Condition": {"Null": {"aws:PrincipalArn": "true"}}})";
// A Deny also binds clients that have an access key.
constexpr char kReadOnlyStatement[] = R"({
  "Sid": "OpenefsReadOnly", "Effect": "Deny", "Principal": {"AWS": "*"},
  "Action": "elasticfilesystem:ClientWrite"})";
constexpr char kRootSquashStatement[] = R"({
  "Sid": "OpenefsRootSquash", "Effect": "Deny", "Principal": {"AWS": "*"},
  "Action": "elasticfilesystem:ClientRootAccess"})";

// Its Statement is an array. Nothing: it is no policy.
std::optional<boost::json::object> ParsePolicyDocument(const std::string& policy) {
  boost::system::error_code error;
  boost::json::value parsed = boost::json::parse(
      policy.empty()
          ? absl::StrCat(R"({"Version": "2012-10-17", "Statement": )", kAdmitStatement, "}")
          : policy,
      error);
  if (!parsed.is_object() || !parsed.get_object().contains("Statement")) return std::nullopt;
  boost::json::value& statements = parsed.get_object()["Statement"];
  if (!statements.is_array()) statements = boost::json::array(1, statements);
  return parsed.get_object();
}

// Returns whether it was there.
bool EraseStatement(boost::json::array& statements, const char* statement) {
  auto* const found =
      std::find(statements.begin(), statements.end(), boost::json::parse(statement));
  if (found == statements.end()) return false;
  statements.erase(found);
  return true;
}

bool OnlyAdmits(const boost::json::array& statements) {
  return statements.size() == 1 && statements[0] == boost::json::parse(kAdmitStatement);
}

}  // namespace

ExportOptions ExportOptionsOf(const std::string& policy) {
  auto document = ParsePolicyDocument(policy);
  if (!document) return {.has_other_statements = true};
  boost::json::array& statements = document->at("Statement").get_array();
  return {.read_only = EraseStatement(statements, kReadOnlyStatement),
          .root_squash = EraseStatement(statements, kRootSquashStatement),
          .has_other_statements = !OnlyAdmits(statements)};
}

absl::StatusOr<std::string> WithExportOptions(const std::string& policy,
                                              std::optional<bool> read_only,
                                              std::optional<bool> root_squash) {
  auto document = ParsePolicyDocument(policy);
  if (!document) return absl::FailedPreconditionError("the file system's policy cannot be read");
  boost::json::array& statements = document->at("Statement").get_array();
  const auto set = [&](const char* statement, std::optional<bool> wanted) {
    const bool was_set = EraseStatement(statements, statement);
    if (wanted.value_or(was_set)) statements.push_back(boost::json::parse(statement));
  };
  set(kReadOnlyStatement, read_only);
  set(kRootSquashStatement, root_squash);
  if (OnlyAdmits(statements)) return "";
  std::string text = boost::json::serialize(*document);
  const absl::Status valid = policy::Policy::Parse(policy::Kind::kFileSystem, text).status();
  if (valid.ok()) return text;
  return absl::FailedPreconditionError(
      absl::StrCat("the file system's policy would not be valid: ", valid.message()));
}

}  // namespace openefs::control
