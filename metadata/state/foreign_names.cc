#include "metadata/state/foreign_names.h"

#include <algorithm>

#include "common/crc64.h"
#include "common/shards.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/shard_visit.h"

namespace openefs::metadata {
namespace {

// Never 0, which in a loan means no name.
uint64_t DigestOfName(InodeId directory, absl::string_view name) {
  return Crc64(name, Crc64(WholeDirectory(directory))) | 1;
}

InodeId FileOf(const OperationContext& context, uint64_t digest) {
  std::string file;
  return context.txn.Get(keys::ForeignName(context.fs_id, digest), &file) ? DecodeU64(file) : 0;
}

bool IsForeign(const OperationContext& context, const Inode& directory,
               const pb::DirentRecord& entry) {
  return context.visit != nullptr && context.environment.rules >= kRulesForeignNames &&
         ShardOf(entry.inode()) != ShardOf(directory.id);
}

void Note(OperationContext& context, const pb::Loan& news) {
  auto& loans = *context.visit->crossing.mutable_loans();
  const auto loan = std::ranges::find(loans, news.inode(), &pb::Loan::inode);
  loan != loans.end() ? loan->MergeFrom(news) : TakeForeignNames(context, news);
}

}  // namespace

void NoteNameAdded(OperationContext& context, const Inode& directory, absl::string_view name,
                   const pb::DirentRecord& entry) {
  if (!IsForeign(context, directory, entry)) return;
  pb::Loan news;
  news.set_inode(entry.inode());
  news.set_added_name(DigestOfName(directory.id, name));
  Note(context, news);
}

void NoteNameRemoved(OperationContext& context, const Inode& directory, absl::string_view name,
                     const pb::DirentRecord& entry) {
  if (!IsForeign(context, directory, entry)) return;
  pb::Loan news;
  news.set_inode(entry.inode());
  news.set_removed_name(DigestOfName(directory.id, name));
  Note(context, news);
}

// The file that replaces this one may have taken the row already.
void TakeForeignNames(OperationContext& context, const pb::Loan& loan) {
  if (context.environment.rules < kRulesForeignNames) return;
  if (loan.removed_name() != 0 && FileOf(context, loan.removed_name()) == loan.inode())
    context.txn.Delete(keys::ForeignName(context.fs_id, loan.removed_name()));
  if (loan.added_name() != 0)
    context.txn.Put(keys::ForeignName(context.fs_id, loan.added_name()), EncodeU64(loan.inode()));
}

InodeId FindForeignName(const OperationContext& context, InodeId directory,
                        absl::string_view name) {
  if (context.environment.rules < kRulesForeignNames) return 0;
  const InodeId file = FileOf(context, DigestOfName(directory, name));
  return file != 0 && context.txn.Contains(keys::Inode(context.fs_id, file)) ? file : 0;
}

}  // namespace openefs::metadata
