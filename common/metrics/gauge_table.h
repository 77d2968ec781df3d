// Gauges of things that come and go, told by a process that may lose its right to tell of them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>
#include "absl/base/thread_annotations.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"

namespace openefs::metrics {

// Each row is a thing, and each column is a gauge. The owner bounds the number of rows. Any thread.
class GaugeTable {
 public:
  struct Column {
    std::string name;
    std::string help;
    Labels labels = {};
  };
  // A row has one cell for each column. An empty cell is not exported.
  using Row = std::vector<std::optional<double>>;
  using Visitor = std::function<void(const Column&, const Labels&, double)>;

  // The key of a row is exported as the label `key_label`.
  GaugeTable(std::string key_label, std::vector<Column> columns);
  ~GaugeTable();

  void Set(const std::string& key, Row row);
  void Remove(const std::string& key);

  // The table is exported for so long. Its rows are forgotten if the last such time has run out.
  void ShowForMs(int64_t ms);

  // Visits the cells of all tables that are shown. `visit` must not block.
  static void VisitAll(const Visitor& visit);
  // The columns of all tables, also those that have no cell.
  static std::vector<Column> AllColumns();

 private:
  void Visit(const Visitor& visit) const;

  // Constant
  const std::string key_label_;
  const std::vector<Column> columns_;

  mutable Mutex mu_;
  std::map<std::string, Row> rows_ ABSL_GUARDED_BY(mu_);
  int64_t shown_until_ms_ ABSL_GUARDED_BY(mu_) = 0;  // monotonic
};

}  // namespace openefs::metrics
