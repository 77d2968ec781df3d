// Condition keys whose values depend on the action and its resource (Request::context).
#pragma once

#include <map>
#include <string>

#include "absl/strings/ascii.h"

namespace openefs::policy {

using Context = std::multimap<std::string, std::string>;

// IAM ignores the case of condition keys, including the tag key that follows a slash.
inline constexpr char kRequestTagPrefix[] = "aws:requesttag/";
inline constexpr char kResourceTagPrefix[] = "aws:resourcetag/";
inline constexpr char kEc2ResourceTagPrefix[] = "ec2:resourcetag/";
inline constexpr char kTagKeysKey[] = "aws:tagkeys";
inline constexpr char kEncryptedKey[] = "elasticfilesystem:encrypted";
inline constexpr char kEfsCreateActionKey[] = "elasticfilesystem:createaction";
inline constexpr char kEc2CreateActionKey[] = "ec2:createaction";
inline constexpr char kPassedToServiceKey[] = "iam:passedtoservice";

inline void AddRequestTag(const std::string& key, const std::string& value, Context* context) {
  context->emplace(kRequestTagPrefix + absl::AsciiStrToLower(key), value);
  context->emplace(kTagKeysKey, key);
}

// The elements of `tags` have key() and value().
template <typename TagList>
void AddResourceTags(const TagList& tags, Context* context,
                     const char* prefix = kResourceTagPrefix) {
  for (const auto& tag : tags)
    context->emplace(prefix + absl::AsciiStrToLower(tag.key()), tag.value());
}

}  // namespace openefs::policy
