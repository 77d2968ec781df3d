#include "common/policy/arn.h"

namespace openefs::policy {

std::optional<ArnParts> SplitArn(std::string_view arn) {
  ArnParts parts;
  for (size_t i = 0; i + 1 < parts.size(); ++i) {
    const size_t colon = arn.find(':');
    if (colon == std::string_view::npos) return std::nullopt;
    parts[i] = arn.substr(0, colon);
    arn.remove_prefix(colon + 1);
  }
  parts.back() = arn;
  return parts;
}

std::string_view AccountOf(std::string_view arn) {
  const std::optional<ArnParts> parts = SplitArn(arn);
  return parts ? (*parts)[kArnAccount] : std::string_view();
}

std::string FileSystemArn(const std::string& region, const std::string& account,
                          const std::string& id) {
  return "arn:aws:elasticfilesystem:" + region + ":" + account + ":file-system/" + id;
}

std::string AccessPointArn(const std::string& region, const std::string& account,
                           const std::string& id) {
  return "arn:aws:elasticfilesystem:" + region + ":" + account + ":access-point/" + id;
}

std::string UserArn(const std::string& account, const std::string& user) {
  return "arn:aws:iam::" + account + ":user/" + user;
}

std::string PrincipalArn(const std::string& account, const std::string& user,
                         const std::string& role) {
  return role.empty() ? UserArn(account, user) : "arn:aws:iam::" + account + ":role/" + role;
}

}  // namespace openefs::policy
