#include "metadata/ops/fingerprint.h"

#include "common/crc64.h"

namespace openefs::metadata {
namespace {

uint64_t OfWrite(uint64_t user, uint64_t offset, uint32_t length) {
  return Crc64(uint64_t{length}, Crc64(offset, Crc64(uint64_t{pb::Operation::kWriteCommit}, user)));
}

}  // namespace

uint64_t Fingerprint(const pb::Credentials& credentials, const pb::Operation& operation) {
  const uint64_t user = Crc64(uint64_t{credentials.uid()});
  if (operation.has_refuse_write()) {
    const pb::RefuseWrite& write = operation.refuse_write();
    return OfWrite(user, write.offset(), write.length());
  }
  if (operation.has_write_commit()) {
    const pb::WriteCommit& write = operation.write_commit();
    return Crc64(write.inline_data(), OfWrite(user, write.offset(), write.length()));
  }
  // Front-ends hear of a new data key at different times.
  if (operation.has_copy_range() || operation.has_clone_range()) {
    const pb::SharedRange& range = operation.has_copy_range() ? operation.copy_range().range()
                                                              : operation.clone_range().range();
    const auto kind = static_cast<uint64_t>(operation.kind_case());
    return Crc64(range.SerializeAsString(), Crc64(kind, user));
  }
  // Whether a client can be called back each front-end knows for itself.
  if (operation.open().delegate_for_ms() != 0) {
    pb::Operation as_it_came = operation;
    as_it_came.mutable_open()->clear_delegate_for_ms();
    as_it_came.mutable_open()->clear_wants_delegation();
    return Crc64(as_it_came.SerializeAsString(), user);
  }
  if (operation.sequence().refused() != pb::FS_OK) {
    pb::Operation as_it_came = operation;
    as_it_came.mutable_sequence()->clear_refused();
    return Crc64(as_it_came.SerializeAsString(), user);
  }
  return Crc64(operation.SerializeAsString(), user);
}

}  // namespace openefs::metadata
