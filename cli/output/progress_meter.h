// Shows progress and time left on standard error.
#pragma once

#include <cstdint>
#include <string>

namespace openefs::cli {

class ProgressMeter {
 public:
  ProgressMeter(std::string label, uint64_t total_items, uint64_t total_bytes);
  ~ProgressMeter() { ClearLine(); }

  void Set(uint64_t items, uint64_t bytes);
  void Add(uint64_t items, uint64_t bytes) { Set(items_ + items, bytes_ + bytes); }

  // Makes room on the terminal for other output.
  void ClearLine() const;

 private:
  const std::string label_;
  const uint64_t total_items_;
  const uint64_t total_bytes_;
  const bool is_terminal_;
  const int64_t start_ms_;
  int64_t shown_ms_;
  uint64_t items_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace openefs::cli
