#include "common/metering/request_cost.h"

#include <algorithm>
#include "common/metering/storage.h"

namespace openefs::metering {
namespace {

constexpr uint64_t kLeastBytes = 4 << 10;
constexpr uint64_t kLeastDataBytes = 32 << 10;
constexpr uint64_t kReadDiscount = 3;

struct OperationsPerSecond {
  uint64_t reads;
  uint64_t writes;
};

OperationsPerSecond LimitOf(const pb::Throughput& throughput) {
  if (throughput.one_zone() || throughput.mode() == pb::Throughput::BURSTING)
    return {35'000, 7'000};
  if (throughput.mode() == pb::Throughput::PROVISIONED) return {55'000, 25'000};
  return {250'000, 50'000};
}

// The headers around data are free, but a listing must not pass for one.
uint64_t OtherBytes(const RequestIo& io) {
  const uint64_t counted = io.HasData() ? io.read_bytes + io.written_bytes + kLeastBytes : 0;
  return io.message_bytes - std::min(io.message_bytes, counted);
}

void Add(uint64_t count, uint64_t bytes, uint64_t min, uint64_t max, pb::ByteStatistic* sum) {
  sum->set_min(sum->count() == 0 ? min : std::min(sum->min(), min));
  sum->set_max(std::max(sum->max(), max));
  sum->set_count(sum->count() + count);
  sum->set_sum(sum->sum() + bytes);
}

void AddSample(uint64_t bytes, pb::ByteStatistic* sum) { Add(1, bytes, bytes, bytes, sum); }

void AddElastic(const RequestIo& io, pb::IoStatistics* sum) {
  if (io.changes > 0) {
    sum->set_elastic_write_bytes(sum->elastic_write_bytes() + TotalIoBytes(io));
  } else {
    sum->set_elastic_read_bytes(sum->elastic_read_bytes() + TotalIoBytes(io));
  }
}

}  // namespace

uint64_t MeteredBytes(const RequestIo& io) {
  const uint64_t other = OtherBytes(io) / (io.changes > 0 ? 1 : kReadDiscount);
  return std::max(kLeastBytes, io.written_bytes + io.read_bytes / kReadDiscount + other);
}

uint64_t TotalIoBytes(const RequestIo& io) {
  const uint64_t bytes = io.read_bytes + io.written_bytes + OtherBytes(io);
  return RoundUp(std::max(bytes, io.HasData() ? kLeastDataBytes : kLeastBytes), 1 << 10);
}

uint64_t IoNs(const RequestIo& io, const pb::Throughput& effective) {
  const OperationsPerSecond limit = LimitOf(effective);
  if (effective.max_io()) return 0;
  return io.changes > 0 ? io.changes * kIoNsPerSecond / limit.writes : kIoNsPerSecond / limit.reads;
}

uint64_t ThrottledIoNs(const RequestIo& io, const pb::Throughput& effective) {
  constexpr uint64_t kMostReadRate = uint64_t{5} << 30;
  const uint64_t read_bytes = effective.mode() == pb::Throughput::BURSTING ? io.read_bytes : 0;
  return std::max(IoNs(io, effective), read_bytes * kIoNsPerSecond / kMostReadRate);
}

void AddRequest(const RequestIo& io, const pb::Throughput& effective, pb::IoStatistics* sum) {
  AddSample(MeteredBytes(io), sum->mutable_metered());
  AddSample(TotalIoBytes(io), sum->mutable_total());
  if (io.read_bytes > 0) AddSample(io.read_bytes, sum->mutable_data_read());
  if (io.written_bytes > 0) AddSample(io.written_bytes, sum->mutable_data_write());
  if (!io.HasData()) {
    AddSample(TotalIoBytes(io),
              io.changes > 0 ? sum->mutable_metadata_write() : sum->mutable_metadata_read());
  }
  if (effective.mode() == pb::Throughput::ELASTIC) AddElastic(io, sum);
  sum->set_io_ns(sum->io_ns() + IoNs(io, effective));
  sum->set_ia_read_bytes(sum->ia_read_bytes() + RoundUp(io.ia_read_bytes, kColdUnitBytes));
  sum->set_archive_read_bytes(sum->archive_read_bytes() +
                              RoundUp(io.archive_read_bytes, kColdUnitBytes));
}

void AddStatistic(const pb::ByteStatistic& part, pb::ByteStatistic* sum) {
  if (part.count() > 0) Add(part.count(), part.sum(), part.min(), part.max(), sum);
}

void AddStatistics(const pb::IoStatistics& part, pb::IoStatistics* sum) {
  AddStatistic(part.metered(), sum->mutable_metered());
  AddStatistic(part.total(), sum->mutable_total());
  AddStatistic(part.data_read(), sum->mutable_data_read());
  AddStatistic(part.data_write(), sum->mutable_data_write());
  AddStatistic(part.metadata_read(), sum->mutable_metadata_read());
  AddStatistic(part.metadata_write(), sum->mutable_metadata_write());
  sum->set_io_ns(sum->io_ns() + part.io_ns());
  sum->set_ia_read_bytes(sum->ia_read_bytes() + part.ia_read_bytes());
  sum->set_archive_read_bytes(sum->archive_read_bytes() + part.archive_read_bytes());
  sum->set_elastic_read_bytes(sum->elastic_read_bytes() + part.elastic_read_bytes());
  sum->set_elastic_write_bytes(sum->elastic_write_bytes() + part.elastic_write_bytes());
  sum->set_throttled_requests(sum->throttled_requests() + part.throttled_requests());
}

}  // namespace openefs::metering
