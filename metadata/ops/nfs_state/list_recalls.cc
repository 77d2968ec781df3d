#include "metadata/ops/nfs_state/list_recalls.h"

#include <algorithm>
#include <string>

#include "metadata/contract/stateid.h"
#include "metadata/schema/keys.h"
#include "metadata/state/delegation_table.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {
namespace {

std::string Begin(const OperationContext& context, const pb::ListRecalls& request) {
  const uint64_t now_ms = context.environment.WallMs();
  if (request.after_ms() < now_ms) return keys::Recall(now_ms, 0);
  return keys::Recall(request.after_ms(), request.after_id()) + '\0';
}

pb::RecallsResult::Recall* AddRecall(const Delegation& delegation, pb::RecallsResult* list) {
  pb::RecallsResult::Recall* recall = list->add_recalls();
  recall->set_id(delegation.id);
  recall->set_client_id(delegation.record.client_id());
  *recall->mutable_file() = delegation.record.file();
  *recall->mutable_stateid() = MakeDelegationStateid(kOnlyShardTag, delegation.id);
  return recall;
}

void ListLogged(const OperationContext& context, const pb::ListRecalls& request,
                pb::RecallsResult* list) {
  const std::string end = PrefixEnd(keys::Prefix(keys::kClusterWide, KeyTag::kRecall));
  auto it = context.txn.Scan(Begin(context, request), end);
  for (; it->Valid() && list->recalls_size() < kMaxListedRecalls; it->Next()) {
    KeyReader key(it->Key());
    key.SkipPrefix();
    const uint64_t until_ms = key.U64();
    AddRecall(LoadDelegation(context.txn, key.U64()), list)->set_until_ms(until_ms);
  }
}

void ListHeld(const OperationContext& context, const pb::ListRecalls& request,
              pb::RecallsResult* list) {
  for (const uint64_t id : DelegationsOfClient(context.txn, request.held_by())) {
    if (list->recalls_size() == kMaxListedRecalls) return;
    if (id <= request.after_id()) continue;
    const Delegation delegation = LoadDelegation(context.txn, id);
    if (delegation.record.revoked()) continue;
    const pb::FileRef& file = delegation.record.file();
    const bool is_spared = request.only_private() &&
                           MustLoad(context.txn, file.fs_id(), file.inode()).Classes().IsPublic();
    if (!is_spared) AddRecall(delegation, list);
  }
}

}  // namespace

pb::FsError ListRecallsOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  (request.held_by() == 0 ? ListLogged : ListHeld)(context, request, result->mutable_recalls());
  return pb::FS_OK;
}

}  // namespace openefs::metadata
