// Sends a valid change stream with mutations to a state machine. If it is accepted, a client uses
// every file. Then the file system is deleted. Whatever goes wrong stops the process.
#pragma once

#include <google/protobuf/text_format.h>

#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "metadata/contract/change_rows.h"
#include "metadata/ops/driver/segment.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {
namespace mutated_stream {

inline constexpr FileSystemId kFileSystem = 7;
using Rows = std::map<std::string, pb::ChangeRow>;

class Shard {
 public:
  Shard() { Run("format_file_system { fs_id: 7 }"); }

  pb::OperationResult Run(const pb::Operation& operation) {
    pb::SegmentRequest request;
    request.set_group(kFirstNamespaceGroup);
    request.set_fs_id(kFileSystem);
    *request.mutable_registers() = registers;
    *request.add_operations() = operation;
    pb::SegmentResponse response;
    while (response.results().empty()) {
      ApplyEnvironment environment;
      environment.wall_time_ns = 1'700'000'000'000'000'000;
      ApplySegment(txn, environment, request, &response);
    }
    return response.results(0);
  }

  pb::OperationResult Run(const std::string& text) {
    static auto* const parsed = new std::map<std::string, pb::Operation>;
    const auto [known, is_new] = parsed->try_emplace(text);
    if (is_new) OPENEFS_CHECK(google::protobuf::TextFormat::ParseFromString(text, &known->second));
    return Run(known->second);
  }

  const std::unique_ptr<KvEngine> engine = MakeMemoryKv();
  Transaction txn{engine->Snapshot()};
  pb::Registers registers;
};

template <typename Record>
void AddRow(const std::string& key, const std::string& text, Rows* rows) {
  Record record;
  OPENEFS_CHECK(google::protobuf::TextFormat::ParseFromString(text, &record));
  (*rows)[key].set_value(record.SerializeAsString());
}

// /a, the file /b that is also /a/b, the link /a/a, an orphan, and the extent of a removed file.
inline Rows ValidRows() {
  Rows rows;
  InodeId id = 0;
  for (const char* inode :
       {"type: DIRECTORY nlink: 3 parent: 1 entries: 2 size: 2 next_cookie: 5",
        "type: DIRECTORY nlink: 2 parent: 1 entries: 2 size: 2 next_cookie: 5 name_in_parent: 'a'",
        "type: REGULAR nlink: 2 size: 6 data_bytes: 4 xattr_count: 1 xattr_bytes: 1",
        "type: SYMLINK nlink: 1 size: 1 symlink_target: 'b'",
        "type: REGULAR data_bytes: 2 cuts { generation: 2 }"})
    AddRow<pb::InodeRecord>(MakeChangeKey(ChangeTag::kInode, ++id), inode, &rows);
  const auto add_entry = [&](InodeId directory, const char* name, int cookie, const char* file) {
    const std::string entry = absl::StrCat(file, " cookie: ", cookie);
    AddRow<pb::DirentRecord>(MakeChangeKey(ChangeTag::kDirentByName, directory, name), entry,
                             &rows);
    AddRow<pb::DirentRecord>(
        MakeChangeKey(ChangeTag::kDirentByCookie, directory, EncodeU64(cookie)),
        absl::StrCat(entry, " name: '", name, "'"), &rows);
  };
  add_entry(1, "a", 3, "inode: 2 type: DIRECTORY");
  add_entry(1, "b", 4, "inode: 3 type: REGULAR");
  add_entry(2, "a", 3, "inode: 4 type: SYMLINK");
  add_entry(2, "b", 4, "inode: 3 type: REGULAR");
  for (const auto& [inode, end] : {std::pair(3, 2), {3, 5}, {5, 2}, {6, 2}}) {
    const std::string key = MakeChangeKey(ChangeTag::kExtent, inode, EncodeU64(end));
    AddRow<pb::ExtentRecord>(key, "length: 2 generation: 1", &rows);
    rows[key].set_data("xy");
  }
  rows[MakeChangeKey(ChangeTag::kXattr, 3, "a")];
  AddRow<pb::QuotaRecord>(MakeChangeKey(ChangeTag::kQuota, 0, std::string(9, '\0')),
                          "limit { files: 9 } state: ACTIVE version: 1", &rows);
  return rows;
}

// Sets a field to a small number or to one near a power of two.
template <typename Record>
void MutateField(uint8_t which, uint8_t choice, pb::ChangeRow* row) {
  Record record;
  if (!record.ParseFromString(row->value())) return;
  const auto* field = Record::descriptor()->field(which % Record::descriptor()->field_count());
  const auto* access = Record::GetReflection();
  const uint64_t number = choice < 128 ? choice % 8 : (uint64_t{2} << choice % 64) - choice / 192;
  const std::string type = field->cpp_type_name();
  if (type == "uint64") access->SetUInt64(&record, field, number);
  if (type == "uint32") access->SetUInt32(&record, field, static_cast<uint32_t>(number));
  if (type == "enum") access->SetEnumValue(&record, field, choice % 9);
  if (type == "bool") access->SetBool(&record, field, true);
  if (type == "string") access->SetString(&record, field, std::string(choice % 3, 'b'));
  if (type == "message")
    field->is_repeated() ? access->AddMessage(&record, field)
                         : access->MutableMessage(&record, field);
  row->set_value(record.SerializeAsString());
}

inline void Mutate(uint8_t index, uint8_t kind, uint8_t where, uint8_t choice, Rows* rows) {
  auto& [key, row] = *std::next(rows->begin(), index % std::ssize(*rows));
  const auto tag = static_cast<ChangeTag>(key[0]);
  if (kind < 64) {  // the row is copied, moved or deleted
    std::string other = key;
    other[kind % 2 == 0 ? where % key.size() : sizeof(InodeId)] =
        static_cast<char>(choice >> kind % 8);
    if (kind < 48) (*rows)[other] = row;
    if (kind >= 24) row.Clear();
    if (kind >= 24) row.set_deleted(true);
  } else if (kind < 80) {
    row.mutable_data()->resize(choice % 8);
  } else if (kind < 112) {
    row.mutable_value()->replace(where % (row.value().size() + 1), 1, 1, static_cast<char>(choice));
  } else if (tag == ChangeTag::kInode) {
    MutateField<pb::InodeRecord>(where, choice, &row);
  } else if (tag == ChangeTag::kExtent) {
    MutateField<pb::ExtentRecord>(where, choice, &row);
  } else if (tag == ChangeTag::kQuota) {
    MutateField<pb::QuotaRecord>(where, choice, &row);
  } else {
    MutateField<pb::DirentRecord>(where, choice, &row);
  }
}

// As the coordinator does it, with one row in each batch.
inline bool Receive(Shard& shard, int number, const Rows& rows) {
  const auto step = [&](const char* operation, const auto&... rest) {
    auto result = shard.Run(absl::StrCat(operation, " { number: ", number, " ", rest..., " }"));
    OPENEFS_CHECK(result.error() == pb::FS_OK);
    return result;
  };
  step("begin_transfer");
  shard.Run(absl::StrCat("begin_snapshot { uuid: '", number, "' }"));
  step("pin_snapshot", "setup { has_stream: true checksum_key: '0123456789abcdef' pin: ", number,
       " base: ", number, " }");
  step("revert_rows");
  for (const auto& [key, row] : rows) {
    pb::Operation apply;
    apply.mutable_apply_rows()->set_number(number);
    (*apply.mutable_apply_rows()->add_rows()->mutable_change() = row).set_key(key);
    if (shard.Run(apply).error() != pb::FS_OK) return false;
  }
  if (step("apply_rows", "last: true").transfer().state().checksum() != 0) return false;
  for (const char* phase : {"COMMITTED", "SWITCHED", "DONE"})
    step("end_transfer", "phase: ", phase);
  return true;
}

// Each inode becomes the current file, with the one before it as the saved file.
inline void UseEveryFile(Shard& shard) {
  const std::string anonymous = R"(stateid { other: '\0\0\0\0\0\0\0\0\0\0\0\0' } )";
  const std::string operations[] = {
      "get_attr { want_quotas: true }",
      "lookup_parent { root { inode: 2 } }",
      "read_dir { max_entries: 9 max_bytes: 9999 want_attributes: true }",
      "read_plan { count: 99 " + anonymous + "}",
      "seek { hole: true " + anonymous + "}",
      "write_commit { offset: 1 length: 3 inline_data: 'abc' " + anonymous + "}",
      "set_attr { change { size: 1 uid: 1 } " + anonymous + "}",
      "remove_xattr { name: 'a' }",
      "create { type: DIRECTORY name: 'c' }",
      "label_tree {}",
      "link { new_name: 'd' }",
      "rename { old_name: 'a' new_name: 'c' }",
      "remove { name: 'b' }",
      "remove { name: 'c' }"};
  for (const std::string& operation : operations) {
    for (const std::string& key : KeysUnder(shard.txn, keys::Prefix(kFileSystem, KeyTag::kInode))) {
      pb::InodeRecord record;
      (void)shard.txn.GetRecord(key, &record);
      pb::FileRef& current = *shard.registers.mutable_current();
      *shard.registers.mutable_saved() = current;
      current.set_fs_id(kFileSystem);
      current.set_inode(DecodeU64(key.substr(kKeyPrefixBytes)));
      current.set_generation(record.generation());
      shard.Run(operation);
    }
  }
  shard.Run("purge_orphans { max_extents: 1000 }");
}

}  // namespace mutated_stream

// Every four bytes are one mutation. True: the stream was accepted.
inline bool ReceiveMutatedStream(absl::string_view input) {
  using namespace mutated_stream;
  static const Rows* const valid = new Rows(ValidRows());
  Shard shard;
  // An incremental stream has only the rows that were mutated.
  const bool is_incremental = !input.empty() && input.back() % 2 != 0;
  if (is_incremental) OPENEFS_CHECK(Receive(shard, 1, *valid));
  Rows rows = *valid;
  for (input = input.substr(0, 256); input.size() >= 4; input.remove_prefix(4))
    Mutate(input[0], input[1], input[2], input[3], &rows);
  for (const auto& [key, row] : *valid) {
    if (is_incremental && rows[key].SerializeAsString() == row.SerializeAsString()) rows.erase(key);
  }
  const bool accepted = Receive(shard, is_incremental ? 2 : 1, rows);
  if (accepted) UseEveryFile(shard);
  for (int entries = 0; shard.Run("purge_file_system { fs_id: 7 }").purge().more(); ++entries)
    OPENEFS_CHECK(entries < 100);
  OPENEFS_CHECK(KeysUnder(shard.txn, EncodeU64(kFileSystem)).empty());
  for (const KeyTag queue : {KeyTag::kPurgeQueue, KeyTag::kMergeQueue, KeyTag::kKeptOrphan})
    OPENEFS_CHECK(KeysUnder(shard.txn, keys::Prefix(keys::kClusterWide, queue)).empty());
  return accepted;
}

}  // namespace openefs::metadata
