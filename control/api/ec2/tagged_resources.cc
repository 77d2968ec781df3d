#include "control/api/ec2/tagged_resources.h"

#include <utility>

#include "control/api/auth/permission.h"
#include "control/api/ec2/rule_items.h"
#include "control/core/resources/security_groups.h"

namespace openefs::control::ec2 {

TaggedResources::Entry* TaggedResources::Load(const std::string& group_id) {
  if (!entries_.contains(group_id)) {
    auto group = FindSecurityGroup(call_.records, call_.caller.account, group_id);
    if (!group) return nullptr;
    entries_[group_id].group = *std::move(group);
  }
  return &entries_[group_id];
}

Tags* TaggedResources::Find(const std::string& id) {
  if (!MayNameResource(id)) return nullptr;
  if (!id.starts_with("sgr-")) {
    Entry* entry = Load(id);
    return entry == nullptr ? nullptr : entry->group.mutable_tags();
  }
  for (const pb::EfsSecurityGroup& group : GroupsOfRuleId(call_, id)) {
    Entry* entry = Load(group.id());
    if (entry == nullptr) continue;
    Rule* rule = FindRuleById(group.id(), Side::kIngress, id, entry->group.mutable_ingress());
    if (rule != nullptr) return rule->mutable_tags();
    if (!entry->egress) entry->egress = FindRules(call_, group, Side::kEgress);
    rule = FindRuleById(group.id(), Side::kEgress, id, &*entry->egress);
    if (rule != nullptr) return rule->mutable_tags();
  }
  return nullptr;
}

void TaggedResources::Store() const {
  for (const auto& item : entries_) {
    const Entry& entry = item.second;
    StoreRules(call_, entry.group, Side::kIngress, entry.group.ingress());
    if (entry.egress) StoreRules(call_, entry.group, Side::kEgress, *entry.egress);
  }
}

}  // namespace openefs::control::ec2
