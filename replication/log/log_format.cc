#include "replication/log/log_format.h"

#include <bit>
#include <limits>
#include <span>

#include "common/check.h"
#include "common/crc32c.h"

namespace openefs::replication {
namespace {

static_assert(std::endian::native == std::endian::little);

constexpr uint64_t kSegmentMagic = 0x474f4c5246454f31;  // "1OEFRLOG"
constexpr uint32_t kFrameMagic = 0x4d524601;

// Frame header: magic, crc of the rest, sequence, payload bytes, 1 for a seal.
constexpr size_t kFrameCrcOffset = 4;
constexpr size_t kFrameCrcCovers = 8;
// Record header: crc of the rest and the body, body bytes, group, kind and three zero bytes.
constexpr size_t kRecordCrcCovers = 4;

uint32_t Crc(std::string_view bytes, uint64_t salt) {
  OPENEFS_CHECK(bytes.size() <= std::numeric_limits<int>::max());
  const uint32_t init = static_cast<uint32_t>(salt) ^ static_cast<uint32_t>(salt >> 32);
  return ~Crc32c(bytes, ~init);
}

void PutAt(std::string& out, size_t offset, uint32_t value) {
  __builtin_memcpy(out.data() + offset, &value, sizeof value);
}

}  // namespace

std::string EncodeSegmentHeader(const SegmentHeader& header) {
  std::string page;
  PutInt(page, kSegmentMagic);
  PutInt(page, header.sealed_key.empty() ? kLogVersion : kEncryptedLogVersion);
  PutInt(page, header.number);
  PutInt(page, header.salt);
  PutInt(page, header.first_frame);
  page.append(header.sealed_key);
  PutInt(page, Crc(page, 0));
  page.resize(kSegmentHeaderBytes);
  return page;
}

std::optional<SegmentHeader> DecodeSegmentHeader(std::string_view page) {
  if (page.size() < kSegmentHeaderBytes) return std::nullopt;
  std::string_view rest = page;
  uint64_t magic;
  uint32_t version, crc;
  SegmentHeader header;
  if (!GetInt(rest, magic) || magic != kSegmentMagic) return std::nullopt;
  if (!GetInt(rest, version)) return std::nullopt;
  if (version != kLogVersion && version != kEncryptedLogVersion) return std::nullopt;
  GetInt(rest, header.number);
  GetInt(rest, header.salt);
  GetInt(rest, header.first_frame);
  if (version == kEncryptedLogVersion) {
    header.sealed_key = rest.substr(0, kSealedFileKeyBytes);
    rest.remove_prefix(kSealedFileKeyBytes);
  }
  const size_t covered = page.size() - rest.size();
  if (!GetInt(rest, crc) || crc != Crc(page.substr(0, covered), 0)) return std::nullopt;
  return header;
}

size_t FrameWriter::AddRecord(GroupId group, RecordKind kind, std::string_view head,
                              std::string_view tail) {
  const size_t offset = bytes_.size();
  bytes_.reserve(offset + kRecordHeaderBytes + head.size() + tail.size() + kFrameAlignment);
  PutInt(bytes_, uint32_t{0});
  PutInt(bytes_, static_cast<uint32_t>(head.size() + tail.size()));
  PutInt(bytes_, group);
  PutInt(bytes_, static_cast<uint32_t>(kind));
  bytes_.append(head).append(tail);
  if (cipher_ != nullptr) {
    const size_t body_at = offset + kRecordHeaderBytes;
    const std::span<char> body = std::span(bytes_).subspan(body_at);
    cipher_->Apply(offset_ + body_at, body, body.data());
  }
  const std::string_view record = std::string_view(bytes_).substr(offset + kRecordCrcCovers);
  PutAt(bytes_, offset, Crc(record, salt_));
  return offset;
}

std::string EncodeFrameHeader(const FrameHeader& header, uint64_t salt) {
  std::string bytes;
  PutInt(bytes, kFrameMagic);
  PutInt(bytes, uint32_t{0});
  PutInt(bytes, header.sequence);
  PutInt(bytes, header.payload_bytes);
  PutInt(bytes, uint32_t{header.seal});
  PutAt(bytes, kFrameCrcOffset, Crc(std::string_view(bytes).substr(kFrameCrcCovers), salt));
  return bytes;
}

std::string FrameWriter::Finish(uint64_t sequence) && {
  const auto payload = static_cast<uint32_t>(bytes_.size() - kFrameHeaderBytes);
  bytes_.replace(0, kFrameHeaderBytes, EncodeFrameHeader({sequence, payload}, salt_));
  bytes_.resize(FrameBytes(payload), '\0');
  return std::move(bytes_);
}

std::optional<FrameHeader> DecodeFrameHeader(std::string_view bytes, uint64_t salt) {
  if (bytes.size() < kFrameHeaderBytes) return std::nullopt;
  std::string_view rest = bytes;
  uint32_t magic, crc, seal;
  FrameHeader header;
  if (!GetInt(rest, magic) || magic != kFrameMagic) return std::nullopt;
  GetInt(rest, crc);
  if (crc != Crc(bytes.substr(kFrameCrcCovers, kFrameHeaderBytes - kFrameCrcCovers), salt)) {
    return std::nullopt;
  }
  GetInt(rest, header.sequence);
  GetInt(rest, header.payload_bytes);
  GetInt(rest, seal);
  header.seal = seal != 0;
  return header;
}

std::optional<Record> DecodeRecord(std::string_view bytes, uint64_t salt) {
  std::string_view rest = bytes;
  uint32_t crc, length, kind;
  Record record;
  if (!GetInt(rest, crc) || !GetInt(rest, length) || !GetInt(rest, record.group)) {
    return std::nullopt;
  }
  if (!GetInt(rest, kind) || rest.size() < length) return std::nullopt;
  record.body = rest.substr(0, length);
  const size_t covered = record.bytes() - kRecordCrcCovers;
  if (crc != Crc(bytes.substr(kRecordCrcCovers, covered), salt)) return std::nullopt;
  record.kind = static_cast<RecordKind>(kind);
  return record;
}

Record Decrypted(Record record, const FileCipher& cipher, uint64_t offset, std::string& body) {
  if (cipher == nullptr) return record;
  body.resize(record.body.size());
  cipher->Apply(offset + kRecordHeaderBytes, record.body, body.data());
  record.body = body;
  return record;
}

}  // namespace openefs::replication
