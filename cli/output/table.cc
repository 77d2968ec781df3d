#include "cli/output/table.h"

#include <algorithm>
#include <cstdio>

#include "common/text.h"

namespace openefs::cli {

void Table::Print() const {
  std::vector<size_t> widths(rows_.front().size());
  std::vector<std::vector<std::string>> rows = rows_;
  for (std::vector<std::string>& row : rows) {
    for (std::string& cell : row) cell = EscapeUnprintable(cell);
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  for (const std::vector<std::string>& row : rows) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) {
      line += row[i];
      if (i + 1 < row.size()) line.append(widths[i] - row[i].size() + 2, ' ');
    }
    std::printf("%s\n", line.c_str());
  }
}

}  // namespace openefs::cli
