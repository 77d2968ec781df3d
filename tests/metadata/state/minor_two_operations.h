// The operations of NFSv4.2, with anonymous stateids.
#pragma once

#include <string>

#include "proto/metadata.pb.h"

namespace openefs::metadata::minor_two {

inline pb::Operation GetXattr(const std::string& name) {
  pb::Operation operation;
  operation.mutable_get_xattr()->set_name(name);
  return operation;
}

inline pb::Operation ListXattrs() {
  pb::Operation operation;
  operation.mutable_list_xattrs();
  return operation;
}

inline pb::Operation SetXattr(const std::string& name, const std::string& value,
                              pb::SetXattr::Mode mode = pb::SetXattr::EITHER) {
  pb::Operation operation;
  operation.mutable_set_xattr()->set_name(name);
  operation.mutable_set_xattr()->set_value(value);
  operation.mutable_set_xattr()->set_mode(mode);
  return operation;
}

inline pb::Operation RemoveXattr(const std::string& name) {
  pb::Operation operation;
  operation.mutable_remove_xattr()->set_name(name);
  return operation;
}

inline pb::Operation Seek(uint64_t offset, bool hole) {
  pb::Operation operation;
  operation.mutable_seek()->set_offset(offset);
  operation.mutable_seek()->set_hole(hole);
  return operation;
}

inline pb::Operation Allocate(uint64_t offset, uint64_t length) {
  pb::Operation operation;
  operation.mutable_allocate()->set_offset(offset);
  operation.mutable_allocate()->set_length(length);
  return operation;
}

inline pb::Operation Deallocate(uint64_t offset, uint64_t length) {
  pb::Operation operation;
  operation.mutable_deallocate()->set_offset(offset);
  operation.mutable_deallocate()->set_length(length);
  return operation;
}

inline pb::Operation Copy(uint64_t from = 0, uint64_t to = 0, uint64_t count = 0) {
  pb::Operation operation;
  operation.mutable_copy_range()->mutable_range()->set_source_offset(from);
  operation.mutable_copy_range()->mutable_range()->set_target_offset(to);
  operation.mutable_copy_range()->mutable_range()->set_count(count);
  return operation;
}

inline pb::Operation Clone(uint64_t from = 0, uint64_t to = 0, uint64_t count = 0) {
  pb::Operation operation;
  operation.mutable_clone_range()->mutable_range()->set_source_offset(from);
  operation.mutable_clone_range()->mutable_range()->set_target_offset(to);
  operation.mutable_clone_range()->mutable_range()->set_count(count);
  return operation;
}

inline pb::Operation Save() {
  pb::Operation operation;
  operation.mutable_save_file();
  return operation;
}

}  // namespace openefs::metadata::minor_two
