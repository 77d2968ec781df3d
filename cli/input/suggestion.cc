#include "cli/input/suggestion.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace openefs::cli {
namespace {

// Levenshtein's, by Wagner and Fischer.
size_t EditDistance(const std::string& a, const std::string& b) {
  std::vector<size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), size_t{0});
  for (const char letter : a) {
    size_t diagonal = row[0]++;
    for (size_t j = 1; j < row.size(); ++j) {
      const size_t replaced = diagonal + (letter == b[j - 1] ? 0 : 1);
      diagonal = std::exchange(row[j], std::min({replaced, row[j] + 1, row[j - 1] + 1}));
    }
  }
  return row.back();
}

class NearestWords {
 public:
  explicit NearestWords(std::string typed) : typed_(std::move(typed)) {}

  void Offer(const std::string& word, const std::string& shown, size_t penalty = 0) {
    constexpr size_t kMostShown = 3;
    const size_t distance = EditDistance(typed_, word) + penalty;
    if (distance > least_ || distance >= typed_.size()) return;
    if (std::exchange(least_, distance) > distance) shown_.clear();
    if (shown_.size() < kMostShown) shown_.push_back("`" + shown + "`");
  }

  std::string Question() const {
    return shown_.empty() ? "" : " Did you mean " + absl::StrJoin(shown_, " or ") + "?";
  }

 private:
  const std::string typed_;
  size_t least_ = 2;  // two swapped letters
  std::vector<std::string> shown_;
};

// Those further down count as one more mistake for each word left out, as in `openefs status`.
void OfferCommands(const CLI::App& app, const std::string& path, NearestWords& nearest,
                   size_t depth = 0) {
  for (const CLI::App* below : app.get_subcommands({})) {
    if (below->get_name().empty()) continue;
    const std::string command = absl::StrCat(path, " ", below->get_name());
    nearest.Offer(below->get_name(), command, depth);
    OfferCommands(*below, command, nearest, depth + 1);
  }
}

// An option group is a subcommand without a name.
void OfferOptions(const CLI::App& app, NearestWords& nearest) {
  for (const CLI::Option* option : app.get_options()) {
    for (const std::string& name : option->get_lnames()) nearest.Offer("--" + name, "--" + name);
  }
  for (const CLI::App* group : app.get_subcommands({})) {
    if (group->get_name().empty()) OfferOptions(*group, nearest);
  }
}

std::string SuggestWithin(const CLI::App& app, const std::string& path) {
  const std::vector<std::string> unknown = app.remaining();
  if (unknown.empty()) {
    const auto chosen = app.get_subcommands();
    return chosen.empty() ? "" : SuggestWithin(*chosen[0], path + " " + chosen[0]->get_name());
  }
  const std::string word = unknown[0].substr(0, unknown[0].find('='));
  NearestWords nearest(word);
  if (word.starts_with('-')) {
    OfferOptions(app, nearest);
    if (nearest.Question().empty()) return "";
    return absl::StrCat("`", path, "` has no option ", word, ".", nearest.Question());
  }
  if (app.get_require_subcommand_min() == 0) return "";
  OfferCommands(app, path, nearest);
  return absl::StrCat("`", path, "` has no command ", word, ".", nearest.Question());
}

}  // namespace

std::string SuggestCorrection(const CLI::App& program) {
  return SuggestWithin(program, program.get_name());
}

}  // namespace openefs::cli
