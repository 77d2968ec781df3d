// Rows of text in columns that are as wide as they must be, for people.
#pragma once

#include <string>
#include <vector>

namespace openefs::cli {

class Table {
 public:
  explicit Table(std::vector<std::string> headings) : rows_{std::move(headings)} {}

  void Add(std::vector<std::string> row) { rows_.push_back(std::move(row)); }
  // On standard output; the headings alone if there is nothing else.
  void Print() const;

 private:
  std::vector<std::vector<std::string>> rows_;
};

}  // namespace openefs::cli
