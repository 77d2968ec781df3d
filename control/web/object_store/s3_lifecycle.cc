#include "control/web/object_store/s3_lifecycle.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/text.h"
#include "control/web/http/xml_fields.h"

namespace openefs::control {
namespace {

constexpr size_t kMaxRuleNameBytes = 255;

// Elements of Amazon's and Google's rules that select objects, or act on no current object.
constexpr std::string_view kHarmlessParts[] = {"/Rule/ID/",
                                               "/Rule/Status/",
                                               "/Rule/Prefix/",
                                               "/Rule/Filter/",
                                               "/Rule/Condition/",
                                               "/Rule/NoncurrentVersionExpiration/",
                                               "/Rule/NoncurrentVersionTransition/",
                                               "/Rule/AbortIncompleteMultipartUpload/",
                                               "/Rule/Action/AbortIncompleteMultipartUpload/"};
// Elements whose values EffectOf judges.
constexpr std::string_view kJudgedElements[] = {"/Rule",
                                                "/Rule/Expiration",
                                                "/Rule/Expiration/Days",
                                                "/Rule/Expiration/Date",
                                                "/Rule/Expiration/ExpiredObjectDeleteMarker",
                                                "/Rule/Transition",
                                                "/Rule/Transition/Days",
                                                "/Rule/Transition/Date",
                                                "/Rule/Transition/StorageClass",
                                                "/Rule/Action",
                                                "/Rule/Action/Delete",
                                                "/Rule/Action/SetStorageClass"};

// XmlFields does not tell which element a field belongs to, so each is parsed alone.
std::vector<XmlFields> SplitElements(const std::string& xml, const std::string& name) {
  const std::string begin_tag = "<" + name + ">";
  const std::string end_tag = "</" + name + ">";
  std::vector<XmlFields> elements;
  for (size_t begin = xml.find(begin_tag); begin != std::string::npos;
       begin = xml.find(begin_tag, begin + 1)) {
    const size_t end = std::min(xml.find(end_tag, begin), xml.size());
    elements.emplace_back(xml.substr(begin, end + end_tag.size() - begin));
  }
  return elements;
}

// `root` is the path of the rule's own element.
bool Covers(const XmlFields& rule, const std::string& root, const std::string& prefix) {
  for (const std::string& filter : {root, root + "/Filter", root + "/Filter/And"}) {
    const std::string wanted = rule.First(filter + "/Prefix");
    if (!prefix.starts_with(wanted) && !wanted.starts_with(prefix)) return false;
    if (!rule.First(filter + "/Tag/Key").empty()) return false;
  }
  return rule.First(root + "/Status") != "Disabled";
}

// Google's rules select old versions by a condition.
bool DeletesOnlyOldVersions(const XmlFields& rule) {
  const std::string newer = rule.First("/Rule/Condition/NumberOfNewerVersions");
  return !rule.All("/Rule/Action/Delete").empty() &&
         (rule.First("/Rule/Condition/IsLive") == "false" || (!newer.empty() && newer != "0") ||
          !rule.First("/Rule/Condition/DaysSinceNoncurrentTime").empty());
}

bool IsKnownElement(const std::string& path) {
  const auto holds = [&](std::string_view part) { return (path + "/").starts_with(part); };
  return std::ranges::count(kJudgedElements, path) > 0 ||
         std::ranges::any_of(kHarmlessParts, holds);
}

// Empty: it does no harm.
std::string EffectOf(const XmlFields& rule) {
  const auto is_set = [](const std::string& text) { return !text.empty() && text != "0"; };
  if (std::ranges::any_of(rule.All("/Rule/Expiration/Days"), is_set) ||
      std::ranges::any_of(rule.All("/Rule/Expiration/Date"), is_set) ||
      (!rule.All("/Rule/Action/Delete").empty() && !DeletesOnlyOldVersions(rule)))
    return "deletes objects";
  for (const char* path : {"/Rule/Transition/StorageClass", "/Rule/Action/SetStorageClass"}) {
    for (const std::string& name : rule.All(path)) {
      if (IsOnlineClass(name)) continue;
      return (IsOfflineClass(name) ? "moves objects to " : "moves objects to the unknown class ") +
             name;
    }
  }
  for (const std::string& path : rule.Paths()) {
    if (!IsKnownElement(path)) return "has the unknown action " + path.substr(sizeof("/Rule"));
  }
  return "";
}

std::string DescribeRule(const char* kind, const std::string& id, const std::string& effect) {
  return absl::StrCat(
      id.empty() ? absl::StrCat("a ", kind)
                 : absl::StrCat("the ", kind, " \"", ToValidUtf8(id, kMaxRuleNameBytes), "\""),
      " ", ToValidUtf8(effect, kMaxRuleNameBytes));
}

}  // namespace

bool IsOfflineClass(const std::string& storage_class) {
  return storage_class == "GLACIER" || storage_class == "DEEP_ARCHIVE";
}

// INTELLIGENT_TIERING is online unless the bucket has an archive tier: see FindArchiveTier.
bool IsOnlineClass(const std::string& storage_class) {
  constexpr std::string_view kOnline[] = {"",           "STANDARD",   "STANDARD_IA",
                                          "ONEZONE_IA", "GLACIER_IR", "INTELLIGENT_TIERING",
                                          "NEARLINE",   "COLDLINE",   "REDUCED_REDUNDANCY"};
  return std::ranges::count(kOnline, storage_class) > 0;
}

absl::StatusOr<std::string> FindExpiryRule(const std::string& xml, const std::string& prefix) {
  const std::string root = "/LifecycleConfiguration";
  const XmlFields all(xml);
  if (all.All(root).empty()) return absl::UnavailableError("the answer is no list of rules");
  const std::vector<XmlFields> rules = SplitElements(xml, "Rule");
  for (const XmlFields& rule : rules) {
    const std::string effect = EffectOf(rule);
    if (!effect.empty() && Covers(rule, "/Rule", prefix))
      return DescribeRule("lifecycle rule", rule.First("/Rule/ID"), effect);
  }
  const auto is_known = [&](const std::string& path) {
    return path == root || path == root + "/ExpiryUpdatedAt" ||  // MinIO's
           (path + "/").starts_with(root + "/Rule/");
  };
  const auto is_parsed = [](const XmlFields& rule) { return !rule.Paths().empty(); };
  if (std::ranges::count_if(rules, is_parsed) == std::ssize(all.All(root + "/Rule")) &&
      std::ranges::all_of(all.Paths(), is_known))
    return "";
  return DescribeRule("lifecycle rule", "", "has an unknown form");
}

std::string FindArchiveTier(const std::string& xml, const std::string& prefix) {
  const std::string root = "/IntelligentTieringConfiguration";
  for (const XmlFields& rule : SplitElements(xml, root.substr(1))) {
    if (!Covers(rule, root, prefix)) continue;
    return DescribeRule("Intelligent-Tiering rule", rule.First(root + "/Id"),
                        "moves objects to " + rule.First(root + "/Tiering/AccessTier"));
  }
  return "";
}

bool ExpiresOldVersions(const std::string& xml, const std::string& prefix) {
  return std::ranges::any_of(SplitElements(xml, "Rule"), [&](const XmlFields& rule) {
    return Covers(rule, "/Rule", prefix) &&
           (!rule.All("/Rule/NoncurrentVersionExpiration").empty() || DeletesOnlyOldVersions(rule));
  });
}

}  // namespace openefs::control
