// An external merge sort (Knuth, TAOCP 5.4) of fixed-size records, in Reporter::sorter_bytes of
// memory. Records that fit there never reach a disk.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

#include "metadata/fsck/reporter.h"
#include "metadata/fsck/scratch_file.h"

namespace openefs::metadata {

// Add all records, Sort, then take them in order. If the check ends, records are missing.
template <typename Record>
class Sorter {
  static_assert(std::has_unique_object_representations_v<Record>, "its bytes are stored");

 public:
  explicit Sorter(Reporter* reporter)
      : reporter_(reporter),
        capacity_(std::clamp<size_t>(reporter->sorter_bytes(), 3 * sizeof(Record), kMostBytes) /
                  sizeof(Record)) {}

  void Add(const Record& record) {
    if (records_.size() == capacity_) Spill();
    if (records_.size() == records_.capacity())
      records_.reserve(std::min(capacity_, 4 * records_.size() + 64));
    records_.push_back(record);
  }

  void Sort() {
    if (file_ == nullptr) {
      std::sort(records_.begin(), records_.end());
      if (!records_.empty()) sources_.push_back({.rest = records_});
      return;
    }
    Spill();
    records_.resize(capacity_);
    while (runs_.size() > FanIn() && !reporter_->ended()) MergeIntoLongerRuns();
    if (!reporter_->ended()) BeginMerge(runs_, capacity_ / std::max<size_t>(runs_.size(), 1));
  }

  bool empty() const { return sources_.empty(); }
  const Record& front() const { return sources_.front().rest.front(); }
  void Pop() {
    std::pop_heap(sources_.begin(), sources_.end(), IsLater);
    Source& source = sources_.back();
    source.rest = source.rest.subspan(1);
    if (source.rest.empty() && !Refill(&source)) return sources_.pop_back();
    std::push_heap(sources_.begin(), sources_.end(), IsLater);
  }

 private:
  // Smaller reads would cost more than a further pass.
  static constexpr size_t kLeastReadBytes = size_t{16} << 10;
  // Checksums and ciphers take lengths of 31 bits.
  static constexpr size_t kMostBytes = size_t{1} << 30;

  struct Source {
    std::span<Record> rest;  // of `buffer`; not empty
    std::span<Record> buffer = {};
    ScratchFile::Run unread = {};
  };

  static bool IsLater(const Source& a, const Source& b) { return b.rest.front() < a.rest.front(); }
  static std::span<char> BytesOf(std::span<Record> records) {
    return {reinterpret_cast<char*>(records.data()), records.size_bytes()};
  }
  size_t FanIn() const { return std::max<size_t>(2, capacity_ * sizeof(Record) / kLeastReadBytes); }

  void Spill() {
    if (file_ == nullptr) file_ = std::make_unique<ScratchFile>(reporter_);
    std::sort(records_.begin(), records_.end());
    file_->Append(&runs_.emplace_back(file_->BeginRun()), BytesOf(records_));
    records_.clear();
  }

  bool Refill(Source* source) {
    const size_t left = (source->unread.end - source->unread.begin) / sizeof(Record);
    source->rest = source->buffer.first(std::min(left, source->buffer.size()));
    return left > 0 && file_->Read(&source->unread, BytesOf(source->rest));
  }

  // Each run is read through `each` records, from the front of `records_` on.
  void BeginMerge(std::span<const ScratchFile::Run> runs, size_t each) {
    for (size_t i = 0; i < runs.size(); ++i) {
      Source source{{}, std::span(records_).subspan(i * each, each), runs[i]};
      if (Refill(&source)) sources_.push_back(source);
    }
    std::make_heap(sources_.begin(), sources_.end(), IsLater);
  }

  void MergeIntoLongerRuns() {
    auto file = std::make_unique<ScratchFile>(reporter_);
    std::vector<ScratchFile::Run> longer;
    const size_t each = capacity_ / (FanIn() + 1);
    const std::span<Record> output = std::span(records_).last(each);
    for (size_t first = 0; first < runs_.size(); first += FanIn()) {
      BeginMerge(std::span(runs_).subspan(first, std::min(FanIn(), runs_.size() - first)), each);
      ScratchFile::Run& run = longer.emplace_back(file->BeginRun());
      while (!empty()) {
        size_t count = 0;
        for (; count < each && !empty(); Pop()) output[count++] = front();
        file->Append(&run, BytesOf(output.first(count)));
      }
    }
    file_ = std::move(file);
    runs_ = std::move(longer);
  }

  Reporter* reporter_;
  size_t capacity_;              // in records
  std::vector<Record> records_;  // the next run; after Sort, the buffers of the sources
  std::unique_ptr<ScratchFile> file_;
  std::vector<ScratchFile::Run> runs_;
  std::vector<Source> sources_;  // a heap with the least record on top
};

}  // namespace openefs::metadata
