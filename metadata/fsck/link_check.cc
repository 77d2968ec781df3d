#include "metadata/fsck/link_check.h"

#include "absl/strings/escaping.h"
#include "common/shards.h"
#include "metadata/fsck/row_form.h"

namespace openefs::metadata {

void LinkCheck::AddName(const pb::DirentRecord& entry) {
  const uint64_t position = names_++;
  if (ShardIdOfInode(fs_, entry.inode()) != fs_) return;
  links_.Add({entry.inode(), position, entry.generation(), entry.type()});
}

void LinkCheck::Run(OnProblem problem) && {
  links_.Sort();
  Sorter<BadName> bad(&reporter_);
  pb::InodeRecord record;
  for (SoundRows rows(tree_, fs_, KeyTag::kInode); rows.Valid() && reporter_.Row(); rows.Next()) {
    const InodeId inode = rows.Key().U64();
    if (!ParseRecord(rows.Value(), &record)) continue;
    while (!links_.empty() && links_.front().inode < inode) TakeDanglingName(&bad);
    uint64_t names = 0;
    for (; !links_.empty() && links_.front().inode == inode; links_.Pop(), ++names) {
      const Link& link = links_.front();
      if (link.generation != record.generation() || link.type != record.type())
        bad.Add({.position = link.position, .has_inode = 1});
    }
    CompareCount(inode, record, names, problem);
  }
  while (!links_.empty() && !reporter_.ended()) TakeDanglingName(&bad);
  ReportNames(&bad, problem);
}

// A transaction may be about to remove the name.
void LinkCheck::TakeDanglingName(Sorter<BadName>* bad) {
  if (!has_legs_) bad->Add({.position = links_.front().position, .has_inode = 0});
  links_.Pop();
}

void LinkCheck::CompareCount(InodeId inode, const pb::InodeRecord& record, uint64_t names,
                             OnProblem problem) const {
  const bool is_directory = record.type() == pb::DIRECTORY;
  const uint32_t wanted = is_directory ? (inode == kRootInode ? 0 : 1) : record.nlink();
  if (names == wanted) return;
  // Other shards may have further names of it, and a transaction may be about to count one.
  if (IsSharded(fs_) && (names < wanted || has_legs_)) return;
  problem(inode, is_directory ? absl::StrCat("directory is listed in ", names, " directories")
                              : absl::StrCat("nlink is ", wanted, " with ", names, " names"));
}

// One more scan finds the text of all of them.
void LinkCheck::ReportNames(Sorter<BadName>* bad, OnProblem problem) {
  bad->Sort();
  SoundRows rows(tree_, fs_, KeyTag::kDirentByName);
  for (uint64_t position = 0; !bad->empty() && rows.Valid() && reporter_.Row();
       rows.Next(), ++position) {
    pb::DirentRecord entry;
    if (position != bad->front().position || !ParseRecord(rows.Value(), &entry)) continue;
    KeyReader key = rows.Key();
    const InodeId directory = key.U64();
    const std::string name = absl::StrCat("entry ", absl::CHexEscape(key.Rest()));
    problem(directory, bad->front().has_inode != 0 ? name + " disagrees with its inode"
                                                   : absl::StrCat(name, " of inode ", entry.inode(),
                                                                  ", which does not exist"));
    bad->Pop();
  }
  while (!bad->empty()) bad->Pop();  // verifies the checksums of what was used
}

}  // namespace openefs::metadata
