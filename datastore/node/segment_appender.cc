#include "datastore/node/segment_appender.h"

#include <sys/mman.h>

#include <cstring>
#include <string_view>
#include <utility>

#include "common/check.h"
#include "common/return_if_error.h"

namespace openefs::datastore {
namespace {

// A whole batch, so that the disk gets it as one write. Only a larger fragment takes several.
constexpr size_t kStageBytes = size_t{4} << 20;
static_assert(kStageBytes % kDirectAlign == 0);

}  // namespace

void SegmentAppender::Unmap::operator()(char* memory) const { ::munmap(memory, kStageBytes); }

absl::Status SegmentAppender::Append(File& file, uint64_t tail, std::vector<iovec> pieces,
                                     bool is_direct) {
  std::optional<std::string> head = std::exchange(head_, std::nullopt);
  is_direct = is_direct && !is_refused_ && MapStage();
  if (is_direct && !head) head = ReadHead(file, tail);
  if (!head) return file.WriteAt(tail, std::move(pieces));
  OPENEFS_CHECK(head->size() == tail % kDirectAlign);
  pieces.insert(pieces.begin(), {head->data(), head->size()});
  return WritePages(file, tail - head->size(), pieces, is_direct);
}

void SegmentAppender::Reset() {
  head_.reset();
  is_refused_ = false;
}

std::optional<std::string> SegmentAppender::ReadHead(File& file, uint64_t tail) {
  std::string head(tail % kDirectAlign, '\0');
  const absl::StatusOr<size_t> read = file.ReadAt(tail - head.size(), head.data(), head.size());
  if (!read.ok() || *read != head.size()) return std::nullopt;
  return head;
}

bool SegmentAppender::MapStage() {
  if (stage_ != nullptr) return true;
  void* const memory =
      ::mmap(nullptr, kStageBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) return false;
  // The kernel pins each page for a write, and describes it to the disk. Small ones only cost more.
  (void)::madvise(memory, kStageBytes, MADV_HUGEPAGE);
  stage_.reset(static_cast<char*>(memory));
  return true;
}

absl::Status SegmentAppender::WritePages(File& file, uint64_t offset, std::span<const iovec> pieces,
                                         bool is_direct) {
  size_t staged = 0;
  for (const iovec& piece : pieces) {
    std::string_view rest(static_cast<const char*>(piece.iov_base), piece.iov_len);
    while (!rest.empty()) {
      if (staged == kStageBytes) {
        OPENEFS_RETURN_IF_ERROR(WriteStage(file, offset, staged, is_direct));
        offset += std::exchange(staged, 0);
      }
      const size_t copied = rest.copy(stage_.get() + staged, kStageBytes - staged);
      rest.remove_prefix(copied);
      staged += copied;
    }
  }
  const size_t partial = staged % kDirectAlign;
  const size_t padding = (kDirectAlign - partial) % kDirectAlign;
  std::memset(stage_.get() + staged, 0, padding);
  OPENEFS_RETURN_IF_ERROR(WriteStage(file, offset, staged + padding, is_direct));
  if (is_direct && !is_refused_) head_.emplace(stage_.get() + staged - partial, partial);
  return absl::OkStatus();
}

absl::Status SegmentAppender::WriteStage(File& file, uint64_t offset, size_t bytes,
                                         bool is_direct) {
  if (is_direct && !is_refused_) {
    absl::Status written = file.WriteDirect(offset, stage_.get(), bytes);
    if (!absl::IsUnimplemented(written)) return written;
    is_refused_ = true;
  }
  return file.WriteAt(offset, {{stage_.get(), bytes}});
}

}  // namespace openefs::datastore
