#include "control/object_store/s3_lifecycle.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/text.h"
#include "control/http/xml_fields.h"

namespace openefs::control {
namespace {

constexpr size_t kMaxRuleNameBytes = 255;

bool Covers(const XmlFields& rule, const std::string& prefix) {
  for (const std::string filter : {"/Rule", "/Rule/Filter", "/Rule/Filter/And"}) {
    const std::string wanted = rule.First(filter + "/Prefix");
    if (!prefix.starts_with(wanted) && !wanted.starts_with(prefix)) return false;
    if (!rule.First(filter + "/Tag/Key").empty()) return false;
  }
  return rule.First("/Rule/Status") == "Enabled";
}

// Empty: it does no harm.
std::string EffectOf(const XmlFields& rule) {
  const std::string days = rule.First("/Rule/Expiration/Days");
  if ((!days.empty() && days != "0") || !rule.First("/Rule/Expiration/Date").empty())
    return "deletes objects";
  const std::vector<std::string> classes = rule.All("/Rule/Transition/StorageClass");
  const auto offline = std::ranges::find_if(classes, IsOfflineClass);
  return offline == classes.end() ? "" : "moves objects to " + *offline;
}

}  // namespace

bool IsOfflineClass(const std::string& storage_class) {
  return storage_class == "GLACIER" || storage_class == "DEEP_ARCHIVE";
}

// XmlFields does not tell which rule a field belongs to, so each rule is parsed alone.
std::string FindExpiryRule(const std::string& xml, const std::string& prefix) {
  const std::string end_tag = "</Rule>";
  for (size_t begin = xml.find("<Rule>"); begin != std::string::npos;
       begin = xml.find("<Rule>", begin + 1)) {
    const size_t end = std::min(xml.find(end_tag, begin), xml.size());
    const XmlFields rule(xml.substr(begin, end + end_tag.size() - begin));
    const std::string effect = EffectOf(rule);
    if (effect.empty() || !Covers(rule, prefix)) continue;
    return absl::StrCat("the lifecycle rule \"",
                        ToValidUtf8(rule.First("/Rule/ID"), kMaxRuleNameBytes), "\" ", effect);
  }
  return "";
}

}  // namespace openefs::control
