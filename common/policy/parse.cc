#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <initializer_list>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "common/policy/actions.h"
#include "common/policy/arn.h"
#include "common/policy/document.h"
#include "common/policy/statement.h"

namespace openefs::policy {
namespace {

namespace json = boost::json;

constexpr size_t kAccountDigits = 12;
constexpr size_t kLoggedSidBytes = 64;

std::string Text(json::string_view text) { return {text.data(), text.size()}; }
std::string Quoted(std::string_view text) { return "\"" + std::string(text) + "\""; }

bool IsAccount(std::string_view text) {
  return text.size() == kAccountDigits &&
         std::all_of(text.begin(), text.end(), absl::ascii_isdigit);
}

bool IsStrayInArn(char c) { return !absl::ascii_isgraph(c); }

// Whether it is meant for EFS, but no ARN of EFS can match it.
bool IsMisspeltEfsArn(const std::string& resource) {
  const std::optional<ArnParts> parts = SplitArn(resource);
  if (!parts || (*parts)[2] != "elasticfilesystem") return parts && (*parts)[2] == "efs";
  const std::string name(parts->back());
  const std::string fixed = name.substr(0, name.find_first_of("*?$"));
  const auto may_be = [&](const std::string& type) {
    return fixed.starts_with(type) || (fixed != name && type.starts_with(fixed));
  };
  return (*parts)[3].empty() || (*parts)[kArnAccount].empty() ||
         !(may_be("file-system/") || may_be("access-point/"));
}

// A stray blank makes a pattern match nothing. It is removed where that narrows access.
void RemoveStrayCharacters(Statement& statement) {
  if (statement.allows == statement.actions.inverted) {
    for (std::string& action : statement.actions.patterns) {
      std::erase_if(action, [](char c) { return !IsActionCharacter(c); });
    }
  }
  if (statement.allows == statement.resources.inverted) {
    for (std::string& resource : statement.resources.patterns)
      std::erase_if(resource, IsStrayInArn);
  }
}

// Goes on after a problem, of which the first one is kept; what it has made is then thrown away.
class Reader {
 public:
  Reader(Kind kind, bool stored) : kind_(kind), stored_(stored) {}

  std::vector<Statement> ReadPolicy(const json::value& document);
  const std::string& problem() const { return problem_; }

 private:
  void Refuse(const std::string& what) {
    if (problem_.empty()) problem_ = where_ + what;
  }
  // Release dfcfc7c9 accepted these mistakes, so stored policies may have them.
  void RefuseNew(const std::string& what) {
    if (!stored_) Refuse(what);
  }
  void NoteUnsupported(const std::string& what) {
    if (unsupported_.empty()) unsupported_ = what;
  }
  const json::object& ReadObject(const json::value& value, const char* name);
  void CheckElements(const json::object& object, std::initializer_list<std::string_view> known);
  std::vector<std::string> ReadStrings(const json::value& value, const std::string& name);
  std::string ReadOne(const json::object& object, const char* name);

  Statement ReadStatement(const json::value& value, size_t number);
  std::string ReadName(const json::object& statement, size_t number);
  Patterns ReadPatterns(const json::object& statement, const std::string& name);
  void CheckAction(const std::string& action);
  void CheckResource(const std::string& resource);
  Principals ReadPrincipals(const json::object& statement);
  void AddPrincipal(const std::string& name, Principals& principals);
  std::vector<Condition> ReadConditions(const json::object& statement);

  const Kind kind_;
  const bool stored_;
  std::string unsupported_;  // in the current statement
  std::string where_;
  std::string problem_;
  std::set<std::string> sids_;
};

// ---- Values

const json::object& Reader::ReadObject(const json::value& value, const char* name) {
  static const json::object kEmpty;
  if (value.is_object()) return value.get_object();
  Refuse(std::string(name) + " must be an object");
  return kEmpty;
}

void Reader::CheckElements(const json::object& object,
                           std::initializer_list<std::string_view> known) {
  for (const auto& [key, value] : object) {
    const std::string name = Text(key);
    if (std::find(known.begin(), known.end(), name) == known.end()) {
      Refuse("element " + Quoted(name) + " is not supported");
    }
  }
}

// A string, or a list with at least one. Conditions may have numbers, true and false without
// quotes.
std::vector<std::string> Reader::ReadStrings(const json::value& value, const std::string& name) {
  std::vector<std::string> strings;
  const auto add = [&](const json::value& each) {
    if (each.is_bool()) return strings.push_back(each.get_bool() ? "true" : "false");
    if (each.is_number()) return strings.push_back(json::serialize(each));
    if (!each.is_string()) return Refuse(name + " must be a string or a list of strings");
    strings.push_back(Text(each.get_string()));
    if (strings.back().find("${") != std::string::npos) {
      NoteUnsupported("policy variables are not supported: " + Quoted(strings.back()));
    }
  };
  if (!value.is_array()) {
    add(value);
  } else {
    for (const json::value& each : value.get_array()) add(each);
    if (value.get_array().empty()) Refuse(name + " is empty");
  }
  return strings;
}

// Empty if there is none.
std::string Reader::ReadOne(const json::object& object, const char* name) {
  const json::value* value = object.if_contains(name);
  if (value == nullptr) return "";
  if (value->is_string()) return Text(value->get_string());
  Refuse(std::string(name) + " must be a string");
  return "";
}

// ---- Elements

std::vector<Statement> Reader::ReadPolicy(const json::value& document) {
  const json::object& policy = ReadObject(document, "the policy");
  CheckElements(policy, {"Version", "Id", "Statement"});
  ReadOne(policy, "Id");
  const std::string version = ReadOne(policy, "Version");
  if (!version.empty() && version != "2012-10-17" && version != "2008-10-17") {
    Refuse("Version must be \"2012-10-17\" or \"2008-10-17\"");
  }
  const json::value* list = policy.if_contains("Statement");
  if (list == nullptr) Refuse("Statement is missing");
  if (list == nullptr) return {};
  std::vector<Statement> statements;
  if (!list->is_array()) return {ReadStatement(*list, 1)};
  for (const json::value& each : list->get_array()) {
    statements.push_back(ReadStatement(each, statements.size() + 1));
  }
  return statements;
}

Statement Reader::ReadStatement(const json::value& value, size_t number) {
  where_ = "Statement " + std::to_string(number) + ": ";
  const json::object& object = ReadObject(value, "it");
  CheckElements(object, {"Sid", "Effect", "Principal", "Action", "NotAction", "Resource",
                         "NotResource", "Condition"});
  Statement statement;
  statement.name = ReadName(object, number);
  const std::string effect = ReadOne(object, "Effect");
  if (effect != "Allow" && effect != "Deny") Refuse("Effect must be \"Allow\" or \"Deny\"");
  statement.allows = effect == "Allow";
  statement.principals = ReadPrincipals(object);
  statement.actions = ReadPatterns(object, "Action");
  for (std::string& action : statement.actions.patterns) {
    CheckAction(action);
    absl::AsciiStrToLower(&action);
  }
  statement.resources = ReadPatterns(object, "Resource");
  for (const std::string& resource : statement.resources.patterns) {
    CheckResource(resource);
    if (statement.allows == statement.resources.inverted && IsMisspeltEfsArn(resource)) {
      RefuseNew("Resource " + Quoted(resource) +
                " matches nothing: write arn:aws:elasticfilesystem:REGION:ACCOUNT:file-system/ID");
    }
  }
  statement.conditions = ReadConditions(object);
  if (stored_) RemoveStrayCharacters(statement);
  statement.unsupported = std::exchange(unsupported_, "");
  // An identity's policy is often a published one that allows many things under conditions which
  // only AWS knows. A file system's policy is written for that file system, and must work as a
  // whole.
  const bool may_be_skipped =
      !statement.MayApply() || (statement.allows && kind_ == Kind::kIdentity);
  if (!statement.unsupported.empty() && !may_be_skipped) Refuse(statement.unsupported);
  return statement;
}

std::string Reader::ReadName(const json::object& statement, size_t number) {
  const std::string sid = ReadOne(statement, "Sid");
  if (sid.empty()) return "statement " + std::to_string(number);
  if (!sids_.insert(sid).second) Refuse("Sid " + Quoted(sid) + " is used twice");
  return "statement " + Quoted(sid.substr(0, kLoggedSidBytes));
}

// What `name` or "Not" and `name` have.
Patterns Reader::ReadPatterns(const json::object& statement, const std::string& name) {
  const json::value* plain = statement.if_contains(name);
  const json::value* inverted = statement.if_contains("Not" + name);
  if (plain != nullptr && inverted != nullptr) Refuse("either " + name + " or Not" + name);
  if (plain != nullptr) return {ReadStrings(*plain, name), false};
  if (inverted != nullptr) return {ReadStrings(*inverted, "Not" + name), true};
  // EFS's policies may leave it out: they are about the file system that has them.
  if (name == "Action" || kind_ == Kind::kIdentity) Refuse(name + " is missing");
  return {{"*"}, false};
}

void Reader::CheckAction(const std::string& action) {
  if (action == "*") return;
  const std::string lower = absl::AsciiStrToLower(action);
  // Policies of people also speak about other services, which do not matter here.
  const bool may_name = kind_ == Kind::kIdentity || lower.starts_with(kActionPrefix);
  if (!may_name || !IsValidAction(lower)) RefuseNew("there is no action " + Quoted(action));
}

void Reader::CheckResource(const std::string& resource) {
  const std::optional<ArnParts> parts = SplitArn(resource);
  const bool is_arn =
      resource.starts_with("arn:") && (parts || resource.find('*') != resource.npos);
  if (!is_arn && !resource.starts_with("*")) {
    RefuseNew("Resource " + Quoted(resource) + " is neither an ARN nor \"*\"");
  }
  // Other services have names with blanks in the last part.
  const size_t unchecked = parts && !MeansOwnService((*parts)[2]) ? parts->back().size() : 0;
  if (std::any_of(resource.begin(), resource.end() - unchecked, IsStrayInArn)) {
    RefuseNew("Resource " + Quoted(resource) + " has a blank or a character outside ASCII");
  }
}

Principals Reader::ReadPrincipals(const json::object& statement) {
  const json::value* value = statement.if_contains("Principal");
  Principals principals;
  principals.everybody = kind_ == Kind::kIdentity;
  if ((value == nullptr) != (kind_ == Kind::kIdentity)) {
    Refuse(value == nullptr ? "Principal is missing" : "an identity's policy has no Principal");
  }
  if (value == nullptr) return principals;
  if (value->is_string()) {
    if (value->get_string() != "*") Refuse("Principal must be \"*\" or {\"AWS\": ...}");
    principals.everybody = true;
    return principals;
  }
  const json::object& types = ReadObject(*value, "Principal");
  if (types.empty()) RefuseNew("Principal is empty");
  for (const auto& [type, names] : types) {
    if (type == "Service") {  // no request comes from a service of AWS
      ReadStrings(names, "Principal");
      continue;
    }
    if (type != "AWS") Refuse("principals of type " + Quoted(Text(type)) + " are not supported");
    for (const std::string& name : ReadStrings(names, "Principal")) AddPrincipal(name, principals);
  }
  return principals;
}

void Reader::AddPrincipal(const std::string& name, Principals& principals) {
  const std::optional<ArnParts> arn = SplitArn(name);
  if (name == "*") {
    principals.everybody = true;
  } else if (IsAccount(name)) {
    principals.accounts.push_back(name);
  } else if (!arn || !IsAccount((*arn)[kArnAccount]) || name.find_first_of("*?") != name.npos) {
    Refuse("principal " + Quoted(name) +
           " is neither \"*\" nor an account nor the ARN of one user or role");
  } else if (arn->back() == "root") {
    principals.accounts.emplace_back((*arn)[kArnAccount]);
  } else {
    principals.arns.push_back(name);
  }
}

std::vector<Condition> Reader::ReadConditions(const json::object& statement) {
  std::vector<Condition> conditions;
  const json::value* value = statement.if_contains("Condition");
  if (value == nullptr) return conditions;
  for (const auto& [name, keys] : ReadObject(*value, "Condition")) {
    if (keys.is_object() && keys.get_object().empty()) {
      RefuseNew("condition operator " + Quoted(Text(name)) + " is empty");
    }
    for (const auto& [key, values] : ReadObject(keys, "each operator of Condition")) {
      const std::vector<std::string> wanted = ReadStrings(values, Text(key));
      for (const std::string& text : wanted) {
        const std::string bare(absl::StripAsciiWhitespace(text));
        if (bare != text && bare.starts_with("arn:"))
          RefuseNew(Quoted(text) + " begins or ends with a blank");
      }
      absl::StatusOr<Condition> condition = Condition::Make(Text(name), Text(key), wanted);
      if (condition.ok()) {
        conditions.push_back(*std::move(condition));
      } else if (absl::IsUnimplemented(condition.status()) || !unsupported_.empty()) {
        NoteUnsupported(std::string(condition.status().message()));
      } else {
        Refuse(std::string(condition.status().message()));
      }
    }
  }
  return conditions;
}

}  // namespace

absl::StatusOr<Policy> Policy::Parse(Kind kind, std::string_view document) {
  const absl::StatusOr<json::value> value = ParseDocument(document);
  if (!value.ok()) return value.status();
  Reader reader(kind, /*stored=*/false);
  std::vector<Statement> statements = reader.ReadPolicy(*value);
  if (!reader.problem().empty()) return absl::InvalidArgumentError(reader.problem());
  Policy policy;
  policy.statements_ = std::make_shared<const std::vector<Statement>>(std::move(statements));
  return policy;
}

Policy Policy::Load(Kind kind, std::string_view document) {
  const absl::StatusOr<json::value> value = ParseDocument(document);
  Reader reader(kind, /*stored=*/true);
  std::vector<Statement> statements;
  if (value.ok()) statements = reader.ReadPolicy(*value);
  if (!value.ok() || !reader.problem().empty()) {
    Statement deny;
    deny.name = "an unreadable statement";
    deny.principals.everybody = true;
    deny.actions.patterns = {"*"};
    deny.resources.patterns = {"*"};
    statements = {deny};
  }
  Policy policy;
  policy.statements_ = std::make_shared<const std::vector<Statement>>(std::move(statements));
  return policy;
}

}  // namespace openefs::policy
