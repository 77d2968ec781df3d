#include "tests/shards/compounds.h"

#include "tests/metadata/state/test_group.h"
#include "tests/shards/cluster.h"
#include "tests/shards/tree_model.h"

namespace openefs::shards {
namespace {

namespace ops = metadata::testing;

// The last operation is still to be filled in.
Compound At(const pb::FileRef& current) { return {ops::PutFile(current), {}}; }

Compound At(const pb::FileRef& saved, const pb::FileRef& current) {
  Compound compound = {ops::PutFile(saved), {}, ops::PutFile(current), {}};
  compound[1].mutable_save_file();
  return compound;
}

Compound WithAttributes(Compound compound) {
  compound.push_back(ops::GetFile());
  compound.emplace_back().mutable_get_attr();
  return compound;
}

}  // namespace

Compound Mkdir(const pb::FileRef& directory, const std::string& name) {
  Compound compound = At(directory);
  pb::Create* create = compound.back().mutable_create();
  create->set_type(pb::DIRECTORY);
  create->set_name(name);
  create->mutable_attributes()->set_mode(kWritable);
  return WithAttributes(std::move(compound));
}

Compound Open(const pb::FileRef& directory, const std::string& name) {
  pb::Stateid current;
  current.set_seqid(1);
  current.set_other(std::string(12, '\0'));
  return {ops::PutFile(directory), ops::Open(name, 1, "owner"), ops::Close(current)};
}

Compound Create(const pb::FileRef& directory, const std::string& name) {
  Compound compound = Open(directory, name);
  compound[1].mutable_open()->set_create_mode(pb::Open::GUARDED);
  compound[1].mutable_open()->mutable_attributes()->set_mode(kWritable);
  return compound;
}

Compound Remove(const pb::FileRef& directory, const std::string& name) {
  return {ops::PutFile(directory), ops::Remove(name)};
}

Compound Rename(const pb::FileRef& from, const std::string& old_name, const pb::FileRef& to,
                const std::string& name) {
  Compound compound = At(from, to);
  compound.back().mutable_rename()->set_old_name(old_name);
  compound.back().mutable_rename()->set_new_name(name);
  return compound;
}

Compound Link(const pb::FileRef& file, const pb::FileRef& directory, const std::string& name) {
  Compound compound = At(file, directory);
  compound.back().mutable_link()->set_new_name(name);
  compound.emplace_back().mutable_restore_file();
  compound.emplace_back().mutable_get_attr();
  return compound;
}

Compound Chmod(const pb::FileRef& file, uint32_t mode) {
  Compound compound = At(file);
  compound.back().mutable_set_attr()->mutable_change()->set_mode(mode);
  return compound;
}

Compound Spread(const pb::FileRef& directory) {
  Compound compound = At(directory);
  compound.back().mutable_spread_directory();
  return compound;
}

Compound Lookup(const pb::FileRef& directory, const std::string& name) {
  return WithAttributes({ops::PutFile(directory), ops::Lookup(name)});
}

Compound LookupParent(const pb::FileRef& directory) {
  Compound compound = At(directory);
  compound.back().mutable_lookup_parent();
  return compound;
}

Compound GetAttr(const pb::FileRef& file) { return WithAttributes({ops::PutFile(file)}); }

Compound List(const pb::FileRef& directory, uint64_t cookie) {
  Compound compound = At(directory);
  pb::ReadDir* read = compound.back().mutable_read_dir();
  read->set_cookie(cookie);
  read->set_max_entries(1'000);
  read->set_max_bytes(1 << 20);
  read->set_want_attributes(true);
  return compound;
}

pb::SegmentRequest Slot::Next(Compound compound) {
  pb::SegmentRequest request = migration::SegmentOf(std::move(compound));
  request.mutable_credentials()->set_uid(kUser);
  request.mutable_slot()->set_session_id(session_id);
  request.mutable_slot()->set_sequence_id(++sequence_id);
  request.set_first_operation_index(1);
  return request;
}

}  // namespace openefs::shards
