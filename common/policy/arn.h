// Amazon resource names: "arn:PARTITION:SERVICE:REGION:ACCOUNT:RESOURCE".
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace openefs::policy {

using ArnParts = std::array<std::string_view, 6>;  // of the text that was divided
inline constexpr size_t kArnAccount = 4;

// Only the last part may have colons. Nothing if there are fewer parts.
std::optional<ArnParts> SplitArn(std::string_view arn);

// The account that a thing or a principal belongs to; empty if the name does not say.
std::string_view AccountOf(std::string_view arn);

std::string FileSystemArn(const std::string& region, const std::string& account,
                          const std::string& id);
std::string AccessPointArn(const std::string& region, const std::string& account,
                           const std::string& id);
// Who signs with an access key of that user.
std::string UserArn(const std::string& account, const std::string& user);
// The ARN of `role`, or of `user` if `role` is empty.
std::string PrincipalArn(const std::string& account, const std::string& user,
                         const std::string& role);

}  // namespace openefs::policy
