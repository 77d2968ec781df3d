#include "control/backup/repository/pack_writer.h"

#include "common/return_if_error.h"

namespace openefs::control {
namespace {

// Large enough to amortize a request, small enough to retry or rewrite cheaply.
constexpr size_t kTargetPackBytes = size_t{16} << 20;
// A smaller pack counts as this large, which bounds the threads.
constexpr size_t kLeastUploadBytes = size_t{4} << 20;

}  // namespace

absl::StatusOr<pb::ChunkRef> PackWriter::Add(std::string_view plaintext) {
  if (plaintext.size() > kMaxChunkBytes) return absl::InvalidArgumentError("chunk too large");
  if (!pack_.has_value()) pack_.emplace(repository_, file_system_, NewPackId(generation_));
  pb::ChunkRef chunk;
  chunk.set_pack(pack_->id());
  chunk.set_ordinal(chunks_.size());
  chunks_.push_back(pack_->SealChunk(chunk.ordinal(), plaintext));
  chunk.set_length(chunks_.back().size());
  pack_bytes_ += chunk.length();
  if (pack_bytes_ >= kTargetPackBytes || chunks_.size() == kMaxPackChunks)
    OPENEFS_RETURN_IF_ERROR(StartUpload());
  return chunk;
}

absl::Status PackWriter::Flush() {
  absl::Status status = StartUpload();
  while (!uploads_.empty()) status.Update(uploads_.TakeOldest());
  return status;
}

absl::Status PackWriter::StartUpload() {
  if (!pack_.has_value()) return absl::OkStatus();
  auto upload = [this, name = pack_->name(), chunks = std::exchange(chunks_, {})]() mutable {
    std::string bytes = EncodePack(std::exchange(chunks, {}));
    return repository_.store().Put(name, std::move(bytes));
  };
  const size_t bytes = std::exchange(pack_bytes_, 0);
  stored_bytes_ += bytes;
  pack_.reset();
  while (!uploads_.TryStart(std::max(bytes, kLeastUploadBytes), upload))
    OPENEFS_RETURN_IF_ERROR(uploads_.TakeOldest());
  return absl::OkStatus();
}

}  // namespace openefs::control
