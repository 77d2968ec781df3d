#include "common/metrics/gauge_table.h"

#include <set>
#include <utility>
#include "common/check.h"
#include "common/clock.h"

namespace openefs::metrics {
namespace {

struct Tables {
  Mutex mu;
  std::set<const GaugeTable*> all ABSL_GUARDED_BY(mu);
};

Tables& GetTables() {
  static auto* tables = new Tables;
  return *tables;
}

}  // namespace

GaugeTable::GaugeTable(std::string key_label, std::vector<Column> columns)
    : key_label_(std::move(key_label)), columns_(std::move(columns)) {
  Tables& tables = GetTables();
  MutexLock lock(tables.mu);
  tables.all.insert(this);
}

GaugeTable::~GaugeTable() {
  Tables& tables = GetTables();
  MutexLock lock(tables.mu);
  tables.all.erase(this);
}

void GaugeTable::Set(const std::string& key, Row row) {
  OPENEFS_CHECK(row.size() == columns_.size());
  MutexLock lock(mu_);
  rows_[key] = std::move(row);
}

void GaugeTable::Remove(const std::string& key) {
  MutexLock lock(mu_);
  rows_.erase(key);
}

void GaugeTable::ShowForMs(int64_t ms) {
  const int64_t now_ms = SystemClock::Get()->MonotonicMs();
  MutexLock lock(mu_);
  if (now_ms >= shown_until_ms_) rows_.clear();
  shown_until_ms_ = now_ms + ms;
}

void GaugeTable::VisitAll(const Visitor& visit) {
  Tables& tables = GetTables();
  MutexLock lock(tables.mu);
  for (const GaugeTable* table : tables.all) table->Visit(visit);
}

std::vector<GaugeTable::Column> GaugeTable::AllColumns() {
  Tables& tables = GetTables();
  MutexLock lock(tables.mu);
  std::vector<Column> columns;
  for (const GaugeTable* table : tables.all) {
    columns.insert(columns.end(), table->columns_.begin(), table->columns_.end());
  }
  return columns;
}

void GaugeTable::Visit(const Visitor& visit) const {
  MutexLock lock(mu_);
  if (SystemClock::Get()->MonotonicMs() >= shown_until_ms_) return;
  for (size_t i = 0; i < columns_.size(); ++i) {
    Labels labels = columns_[i].labels;
    for (const auto& [key, row] : rows_) {
      if (!row[i]) continue;
      labels[key_label_] = key;
      visit(columns_[i], labels, *row[i]);
    }
  }
}

}  // namespace openefs::metrics
