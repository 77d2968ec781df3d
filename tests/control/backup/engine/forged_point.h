// Builds the rows of a recovery point directly, also those that no file system would have.
#pragma once

#include <unistd.h>

#include <map>
#include <string>

#include "common/return_if_error.h"
#include "control/backup/engine/point_rows.h"
#include "control/backup/repository/tree_writer.h"

namespace openefs::control::repository_testing {

struct ForgedPoint {
  using Tag = metadata::ChangeTag;

  ForgedPoint() { AddInode(kRootInode, pb::DIRECTORY); }

  pb::ChangeRow& Row(Tag tag, InodeId inode, const std::string& suffix = "") {
    return rows[ShardKeyPrefix(ShardOf(inode)) + metadata::MakeChangeKey(tag, inode, suffix)];
  }

  pb::InodeRecord& AddInode(InodeId inode, pb::FileType type) {
    pb::InodeRecord& record = inodes[inode];
    record.set_type(type);
    record.set_mode(0755);
    record.set_uid(::geteuid());
    record.set_gid(::getegid());
    record.set_nlink(record.nlink() + 1);
    return record;
  }

  pb::InodeRecord& Add(InodeId directory, const std::string& name, InodeId inode,
                       pb::FileType type) {
    pb::DirentRecord entry;
    entry.set_inode(inode);
    entry.set_type(type);
    entry.set_type(type);
    entry.set_cookie(++cookies + (IsPart(directory) ? CookieOfPart(ShardOf(directory)) : 0));
    entry.set_name(name);
    Row(Tag::kDirentByName, directory, name).set_value(entry.SerializeAsString());
    Row(Tag::kDirentByCookie, directory, ToBigEndian(entry.cookie(), 8))
        .set_value(entry.SerializeAsString());
    pb::InodeRecord& record = AddInode(inode, type);
    if (record.parent() != 0) return record;
    record.set_parent(WholeDirectory(directory));
    record.set_name_in_parent(name);
    return record;
  }

  void AddExtent(InodeId inode, uint64_t offset, const std::string& data, uint64_t generation = 1) {
    pb::ExtentRecord extent;
    extent.set_length(data.size());
    extent.set_generation(generation);
    pb::ChangeRow& row = Row(Tag::kExtent, inode, ToBigEndian(offset + data.size(), 8));
    row.set_value(extent.SerializeAsString());
    row.set_data(data);
    inodes[inode].set_size(offset + data.size());
  }

  // Two shards. The manifest is not stored.
  absl::StatusOr<pb::BackupManifest> Store(const Repository& repository,
                                           const std::string& file_system) {
    for (const auto& [inode, record] : inodes)
      Row(Tag::kInode, inode).mutable_value()->insert(0, record.SerializeAsString());
    TreeWriter writer(repository, file_system);
    for (const auto& [key, row] : rows)
      OPENEFS_RETURN_IF_ERROR(writer.Put(key, row.value(), row.data()));
    const absl::StatusOr<pb::TreeEntry> root = writer.Commit({});
    if (!root.ok()) return root.status();
    pb::BackupManifest manifest;
    manifest.mutable_file_system()->set_id(file_system);
    manifest.mutable_file_system()->set_shards(2);
    manifest.set_row_format(metadata::kChangeFormat);
    *manifest.mutable_root() = *root;
    return manifest;
  }

  std::map<InodeId, pb::InodeRecord> inodes;
  std::map<std::string, pb::ChangeRow> rows;
  uint64_t cookies = 2;
};

}  // namespace openefs::control::repository_testing
