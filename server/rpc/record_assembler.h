// Record marking (RFC 5531 section 11): finds records in a byte stream. Pure: bytes in, records
// out.
//
// Small records are slices of the chunk they were received in. A larger one gets a buffer of its
// own, into which the rest of it is received directly: of a WRITE's data at most the first
// kChunkBytes are ever copied.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "common/buffer.h"

namespace openefs::rpc {

class RecordAssembler {
 public:
  static constexpr size_t kChunkBytes = 16 << 10;
  // Of one record. Kernels send one; some clients send a header and data apart, or 2 KiB at a time.
  // A flood of tiny ones is an attack on the processor.
  static constexpr uint32_t kMaxFragments = 1'024;

  // Records of more than `max_record_bytes` fail. Those of more than `small_bytes`, which is at
  // least kChunkBytes, get their buffer only after Allow.
  explicit RecordAssembler(uint32_t max_record_bytes, size_t small_bytes = SIZE_MAX)
      : max_record_bytes_(max_record_bytes), small_bytes_(small_bytes) {}

  // Where the next bytes go; never empty.
  std::span<char> Space();
  // That many bytes were put there.
  void Received(size_t bytes);

  // The next whole record, if there is one. Call until there is none before asking for Space.
  std::optional<Buffer> Next();

  // Not 0: the next record may take so many bytes. Call Allow and Next before asking for Space.
  size_t wanted_bytes() const { return wanted_bytes_; }
  void Allow();

  // What was found in the stream is nothing to go on from. Frees the record that has begun.
  void Fail();

  // The stream makes no sense any more: an empty or too large record, too many fragments.
  bool failed() const { return failed_; }

  // Whether a record has begun that is not complete.
  bool in_record() const { return record_ != nullptr || fragments_ > 0 || unread() > 0; }

  // Whether a large record has begun, and what is there of it. Its buffer is as large as the peer
  // said, but pages that nothing was written to cost nothing.
  bool in_large_record() const { return record_ != nullptr; }
  size_t held_bytes() const { return record_ == nullptr ? 0 : record_bytes_; }

  // Gives memory back if nothing is in it.
  void ReleaseIfIdle();

 private:
  size_t unread() const { return chunk_end_ - chunk_begin_; }
  bool AwaitsAllowance();
  bool BeginFragment();
  bool FillFragment();
  void Reserve(size_t bytes);
  Buffer TakeFromChunk(size_t bytes);
  Buffer TakeRecord();

  const uint32_t max_record_bytes_;
  const size_t small_bytes_;
  size_t wanted_bytes_ = 0;
  bool allowed_ = false;  // the current record

  // [chunk_begin_, chunk_end_) of the chunk is received, but in no record yet.
  std::shared_ptr<char[]> chunk_;
  size_t chunk_begin_ = 0;
  size_t chunk_end_ = 0;

  // A record that is not simply a slice of the chunk.
  std::unique_ptr<MutableBuffer> record_;
  size_t record_bytes_ = 0;    // of it that are there
  size_t fragment_bytes_ = 0;  // still missing in the current fragment
  bool last_fragment_ = false;
  uint32_t fragments_ = 0;

  bool failed_ = false;
};

}  // namespace openefs::rpc
