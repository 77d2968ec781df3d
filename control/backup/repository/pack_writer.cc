#include "control/backup/repository/pack_writer.h"

#include "common/return_if_error.h"

namespace openefs::control {
namespace {

// Large enough to amortize a request, small enough to retry or rewrite cheaply.
constexpr size_t kTargetPackBytes = size_t{16} << 20;
// One connection to S3 is slower than one compressing thread.
constexpr size_t kMaxUploads = 4;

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
  if (pack_bytes_ >= kTargetPackBytes || chunks_.size() == kMaxPackChunks) {
    OPENEFS_RETURN_IF_ERROR(WaitForUploads(kMaxUploads - 1));
    StartUpload();
  }
  return chunk;
}

absl::Status PackWriter::Flush() {
  StartUpload();
  return WaitForUploads(0);
}

void PackWriter::StartUpload() {
  if (!pack_.has_value()) return;
  auto upload = [this, name = pack_->name(), chunks = std::exchange(chunks_, {})]() mutable {
    std::string bytes = EncodePack(std::exchange(chunks, {}));
    return repository_.store().Put(name, std::move(bytes));
  };
  uploads_.push_back(std::async(std::launch::async, std::move(upload)));
  stored_bytes_ += std::exchange(pack_bytes_, 0);
  pack_.reset();
}

absl::Status PackWriter::WaitForUploads(size_t remaining) {
  absl::Status status;
  for (; uploads_.size() > remaining; uploads_.pop_front()) status.Update(uploads_.front().get());
  return status;
}

}  // namespace openefs::control
